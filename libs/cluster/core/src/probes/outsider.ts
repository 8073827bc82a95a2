/** Examines cluster ports without being a member, through its own sockets. `tocsin doctor` uses this. */
import type { PacketLink, StreamLink } from '@tocsin/kernel';
import { labelPackets, labelStreams } from '../memberlist/label.ts';
import type { Examine } from './examination.ts';
import { examine } from './examine.ts';
import type { ExamineDeps } from './examine.ts';
import { standalonePinger } from './pinger.ts';

interface OutsiderDeps extends Omit<ExamineDeps, 'streams' | 'plainStreams' | 'ping'> {
  /** On any port, without a label. */
  readonly packets: PacketLink;
  readonly streams: StreamLink;
}

/** All examinations use the label of the first one. */
export function outsider(deps: OutsiderDeps): Examine {
  let examineDeps: ExamineDeps | undefined;
  return (peers, members, label) => {
    examineDeps ??= {
      ...deps,
      streams: labelStreams(deps.streams, label),
      plainStreams: deps.streams,
      ping: standalonePinger(labelPackets(deps.packets, label), deps),
    };
    return examine(examineDeps, { name: '', address: '', label, isEncrypted: false, peers, members });
  };
}
