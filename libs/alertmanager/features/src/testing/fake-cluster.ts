import {
  noLeases,
  type ChannelEntry,
  type ChannelName,
  type ClusterHandlers,
  type ClusterPort,
  type ClusterView,
  type Leases,
  type Member,
  type PeerFacts,
  type ReplicaStatus,
} from '@tocsin/cluster-core';

interface Sent {
  readonly channel: ChannelName;
  readonly entry: ChannelEntry;
  /** The replica that wrote the entry, if it sent it itself. */
  readonly from?: string;
}

/**
 * A cluster whose members, entries and stalls are controlled by the test. By default it is ready from the
 * start.
 */
export class FakeCluster implements ClusterPort {
  readonly name: string;
  leases: Leases = noLeases;
  readonly announced: ReplicaStatus[] = [];
  readonly sent: Sent[] = [];
  readonly seeded: Sent[] = [];
  /** Entries that arrive during the next barrier. */
  readonly arrived: Sent[] = [];
  /** Result of the next barrier. */
  stalled: Promise<void> | undefined;
  #view: ClusterView;
  #handlers: ClusterHandlers | undefined;

  constructor(options: { readonly position?: number; readonly status?: ClusterView['status'] } = {}) {
    const position = options.position ?? 0;
    this.name = `m${position}`;
    const members = Array.from({ length: position + 1 }, (_, index): Member => ({
      name: `m${index}`,
      address: `10.0.0.${index}:9094`,
      isSelf: index === position,
      isTocsin: true,
      isAbsent: false,
    }));
    this.#view = { status: options.status ?? 'ready', members, position };
  }

  seed(channel: ChannelName, entries: readonly ChannelEntry[]): void {
    this.seeded.push(...entries.map((entry) => ({ channel, entry })));
  }

  start(handlers: ClusterHandlers): Promise<void> {
    this.#handlers = handlers;
    handlers.onView(this.#view);
    return Promise.resolve();
  }

  broadcast(channel: ChannelName, entry: ChannelEntry): void {
    this.sent.push({ channel, entry });
  }

  view(): ClusterView {
    return this.#view;
  }

  announceStatus(status: ReplicaStatus): void {
    this.announced.push(status);
  }

  facts(): readonly PeerFacts[] {
    return [];
  }

  change(view: Partial<ClusterView>): void {
    this.#view = { ...this.#view, ...view };
    this.#handlers?.onView(this.#view);
  }

  barrier(): Promise<void> | undefined {
    for (const { channel, entry, from } of this.arrived.splice(0))
      this.#handlers?.onEntries(channel, [entry], from);
    const stalled = this.stalled;
    this.stalled = undefined;
    return stalled;
  }

  /** A peer has merged everything that was sent. */
  acknowledge(): void {
    const stamps = this.sent.map(({ channel, entry: { key, seconds, nanos } }) => ({
      channel,
      key,
      seconds,
      nanos,
    }));
    this.#handlers?.onAcknowledged?.('peer', stamps);
  }

  leave(): Promise<void> {
    return Promise.resolve();
  }
}
