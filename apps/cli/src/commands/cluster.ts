/** `tocsin cluster show`: what amtool prints, and below it the members. */
import { getCluster, type Output, type MemberReport } from '@tocsin/api';
import { AppError } from '@tocsin/kernel';
import { compareUtf8 } from '@tocsin/wire';
import { ifNotFound } from '../alertmanager-client.ts';
import { call } from '../call-endpoint.ts';
import { outputOf, printJson, type Command } from '../command.ts';
import { printable, table } from '../output/table.ts';

interface ShownCluster {
  readonly status: string;
  readonly name?: string;
  readonly peers?: readonly { readonly name: string; readonly address: string }[];
}

type OwnReport = Output<typeof getCluster>;

export const clusterShow: Command = {
  summary: 'shows state and members of the cluster, as seen by one replica',
  details: [
    "The output begins like that of amtool. A table of the members follows. A Tocsin replica lists them in the order in which they notify, and adds how long each waits for those before it, the round-trip time, how long its messages take to arrive, how far its clock differs, and the beginning of its configuration's hash.",
  ],
  run: async (args, deps) => {
    const client = deps.client(args.text('url'));
    // Another Alertmanager has no report of its own.
    const [status, own] = await Promise.all([
      client.get('status'),
      call(client, getCluster, {}).catch(ifNotFound),
    ]);
    const { cluster } = status as { readonly cluster?: ShownCluster };
    if (cluster === undefined)
      throw new AppError('unavailable', 'the server returned no information about its cluster');
    const kind = outputOf(args);
    if (kind === 'json') return printJson(deps, own === undefined ? cluster : { ...cluster, tocsin: own });
    deps.print(`Cluster Status:  ${printable(cluster.status)}`);
    deps.print(`Node Name:       ${printable(cluster.name ?? '')}`);
    if (kind === 'extended' || own === undefined) for (const line of peersText(cluster)) deps.print(line);
    if (own !== undefined) for (const line of ownText(own)) deps.print(line);
  },
};

function peersText({ peers = [] }: ShownCluster): readonly string[] {
  const sorted = peers.toSorted((a, b) => compareUtf8(a.address, b.address));
  // The last column of the header is not padded, as in amtool.
  const [, ...rows] = table([['Address', 'Name'], ...sorted.map(({ address, name }) => [address, name])]);
  const width = Math.max('Address'.length, ...sorted.map(({ address }) => [...address].length));
  return ['', `${'Address'.padEnd(width)}  Name`, ...rows];
}

function ownText({ members, configurationHash, alerts, findings }: OwnReport): readonly string[] {
  const rows = members.map((member, position) => [
    String(position),
    member.name,
    member.address,
    kindOf(member),
    span(member.waitMs),
    span(member.roundTripMs),
    span(member.propagationMs),
    span(member.clockSkewMs),
    (member.isSelf ? configurationHash : (member.configurationHash ?? '')).slice(0, HASH_DIGITS) || UNKNOWN,
  ]);
  const head = ['#', 'Member', 'At', 'Kind', 'Waits', 'Trip', 'News', 'Clock', 'Config'];
  const checks = findings.map(({ check }) => check).join(', ');
  return [
    ...(members.length === 0 ? [] : ['', ...table([head, ...rows]).map((line) => line.trimEnd())]),
    ...(alerts === undefined
      ? []
      : ['', `Alerts firing for a minute: ${alerts.count} (hash ${alerts.hash})`]),
    ...(checks === '' ? [] : [`Problems: ${checks}; run tocsin doctor for details`]),
  ];
}

const UNKNOWN = '-';
const HASH_DIGITS = 6;

const kindOf = ({ isSelf, isTocsin, isAbsent }: MemberReport): string =>
  isSelf ? 'self' : !isTocsin ? 'foreign' : isAbsent ? 'absent' : 'tocsin';

/** Milliseconds in four or five characters: `0.4ms`, `12ms`, `-1.5s`, `45s`. */
function span(ms: number | undefined): string {
  if (ms === undefined) return UNKNOWN;
  const size = Math.abs(ms);
  if (size >= 10_000 || (size >= 1000 && size % 1000 === 0)) return `${Math.round(ms / 1000)}s`;
  if (size >= 1000) return `${(ms / 1000).toFixed(1)}s`;
  return size >= 10 || Number.isInteger(ms) ? `${Math.round(ms)}ms` : `${ms.toFixed(1)}ms`;
}
