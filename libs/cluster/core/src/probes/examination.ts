/** What the peers look like from one place in the network. The API serves this, and explains each field. */
import type { HostPort } from '@tocsin/kernel';

export interface Examination {
  readonly at: number;
  readonly address: string;
  readonly label: string;
  readonly isEncrypted: boolean;
  readonly lookups: readonly PeerLookup[];
  readonly probes: readonly PeerProbe[];
  readonly bus?: { readonly kind: 'redis' | 'nats'; readonly error?: string };
}

export interface PeerLookup {
  readonly peer: string;
  readonly addresses: readonly string[];
  readonly error?: string;
}

export interface PeerProbe {
  readonly address: string;
  readonly tcp: TcpOutcome;
  readonly packetMs?: number;
  readonly isSelf?: boolean;
  readonly told?: readonly ListedMember[];
}

export type TcpOutcome =
  | 'answered'
  | 'refused'
  | 'silent'
  | 'unanswered'
  | 'interrupted'
  | 'closed'
  | 'plain'
  | 'encrypted'
  | 'tls'
  | 'no-tls'
  | 'http'
  | 'other';

export interface ListedMember {
  readonly name: string;
  readonly address: string;
}

/** Examines configured peers and addresses of members from this machine. */
export type Examine = (
  peers: readonly string[],
  members: readonly HostPort[],
  label: string,
) => Promise<Examination>;
