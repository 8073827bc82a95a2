/**
 * @module cluster-core/peer/joiner
 *
 * Finds the other members and reconnects to lost ones (tests/conformance/spec/gossip.md 3.3). There are three kinds of
 * attempts: the first join, new addresses of a configured name, and peers that became unreachable. An address
 * that a name no longer resolves to is dropped at once, since its pod was replaced. Without configured peers,
 * the database takes the place of a name.
 *
 * The first join differs from Alertmanager on purpose, because the readiness gate waits for it: it contacts
 * all addresses at the same time, and again every two seconds until one has answered.
 */
import { AppError, delay, type Seams } from '@tocsin/kernel';
import type { Cancel, HostPort, Random } from '@tocsin/kernel';
import { parseIp } from '@tocsin/wire';
import type { GossipConfig } from '../config.ts';
import { isServiceName, normalHostPort, parseHostPort } from '../memberlist/address.ts';
import { startLoop } from '../memberlist/loop.ts';
import type { Resolver } from '../worker/seams.ts';
import { FailedPeers } from './failed-peers.ts';
import { afterAttempt, judgeFirstJoin } from './readiness-gate.ts';
import type { FirstJoin, JoinOutcome, PeerAttempts } from './readiness-gate.ts';
import { NamedAddresses } from './named-addresses.ts';
import { resolvePeer } from './resolve-peer.ts';

interface JoinerDeps extends Pick<Seams, 'clock' | 'timers' | 'logger'> {
  readonly random: Random;
  readonly resolver: Resolver;
  /** Resolves with the number of other living members in the answer. */
  join(address: HostPort): Promise<number>;
  isMember(address: HostPort): boolean;
  onFirstJoin(outcome: FirstJoin): void;
  onRefreshJoin(isJoined: boolean): void;
  onReconnect(isJoined: boolean): void;
}

const RESOLVE_RETRY_MS = 2000;
const JOIN_RETRY_MS = 2000;
/** Redialling waits this long for the DNS lookup. */
const DNS_WAIT_MS = 2000;
const GIVE_UP_CHECK_MS = 5 * 60_000;
/** Peers redialled at the same time; the others follow in the next round. */
const MAX_DIALS = 64;
/** Limit for all configured names together. */
const MAX_ADDRESSES = 1024;

export class Joiner {
  readonly #deps: JoinerDeps;
  readonly #config: GossipConfig;
  readonly #failed = new FailedPeers();
  readonly #names = new NamedAddresses();
  /** Attempts in progress. Callers that want to join the same address share one. */
  readonly #dialling = new Map<HostPort, Promise<JoinOutcome>>();
  readonly #loops: Cancel[] = [];
  /** Addresses that turned out to be those of this member. */
  readonly #own: Set<HostPort>;
  #resolving: Promise<readonly HostPort[]> | undefined;
  #databasePeers: readonly HostPort[] = [];
  #isStarted = false;
  #isStopped = false;

  constructor(deps: JoinerDeps, config: GossipConfig) {
    this.#deps = deps;
    this.#config = config;
    this.#own = new Set([normalHostPort(config.advertiseAddress, 'cluster advertise address')]);
  }

  get #hasNames(): boolean {
    return this.#config.peers.some((peer) => !isLiteral(peer));
  }

  get failedPeers(): number {
    return this.#failed.size;
  }

  start(): void {
    const { refreshIntervalMs, reconnectIntervalMs, reconnectTimeoutMs } = this.#config;
    this.#isStarted = true;
    void this.#joinFirst();
    const loop = (intervalMs: number, run: () => void): void => {
      if (intervalMs > 0) this.#loops.push(startLoop(this.#deps, () => intervalMs, run));
    };
    loop(refreshIntervalMs, () => void this.#refresh());
    loop(reconnectIntervalMs, () => void this.#reconnect());
    if (reconnectTimeoutMs > 0) loop(GIVE_UP_CHECK_MS, () => this.#giveUp(reconnectTimeoutMs));
  }

  stop(): void {
    this.#isStopped = true;
    for (const cancel of this.#loops) cancel();
  }

  /** Ignores texts that are not literal addresses. Replicas without a cluster port have an empty one. */
  setDatabasePeers(addresses: readonly HostPort[]): void {
    if (this.#config.peers.length > 0) return;
    const before = new Set(this.#databasePeers);
    this.#databasePeers = addresses.filter(isLiteral);
    this.#names.update('database', [...this.#own, ...this.#databasePeers]);
    if (this.#isStarted && this.#databasePeers.some((address) => !before.has(address))) void this.#refresh();
  }

  onJoin(address: HostPort): void {
    this.#failed.remove(address);
  }

  /** Members that said goodbye are redialled, too, as in Alertmanager: they may return. */
  onLeave(address: HostPort): void {
    if (!this.#names.isGivenUp(address)) this.#failed.add(address, this.#deps.clock.mono());
  }

  // ---- first join -----------------------------------------------------------------------------------

  async #joinFirst(): Promise<void> {
    const addresses = await this.#resolveAll(true);
    const now = this.#deps.clock.mono();
    for (const address of addresses) if (isLiteral(address)) this.#failed.add(address, now);
    if (addresses.length === 0) return this.#deps.onFirstJoin('nobody');
    const attempts = new Map<HostPort, PeerAttempts | undefined>(
      addresses.map((address) => [address, undefined]),
    );
    for (const address of addresses) void this.#joinUntilJudged(address, attempts);
  }

  async #joinUntilJudged(
    address: HostPort,
    attempts: Map<HostPort, PeerAttempts | undefined>,
  ): Promise<void> {
    for (;;) {
      const outcome = await this.#join(address);
      if (this.#isStopped) return;
      const before = judgeFirstJoin([...attempts.values()]);
      attempts.set(address, afterAttempt(attempts.get(address), outcome));
      const verdict = judgeFirstJoin([...attempts.values()]);
      if (before === 'pending' && verdict !== 'pending') this.#deps.onFirstJoin(verdict);
      if (verdict !== 'pending' || outcome === 'self') return;
      await delay(this.#deps.timers, JOIN_RETRY_MS);
    }
  }

  // ---- later ----------------------------------------------------------------------------------------

  async #refresh(): Promise<void> {
    const addresses = await this.#resolveAgain();
    for (const address of addresses) {
      if (this.#isStopped || this.#deps.isMember(address) || this.#dialling.has(address)) continue;
      void this.#join(address).then((outcome) => {
        if (outcome !== 'self') this.#deps.onRefreshJoin(outcome === 'answered');
      });
    }
  }

  async #reconnect(): Promise<void> {
    if (this.#failed.size === 0) return;
    // Look up names first: an address may no longer be in use.
    if (this.#hasNames) await Promise.race([this.#resolveAgain(), delay(this.#deps.timers, DNS_WAIT_MS)]);
    for (const address of this.#failed.addresses()) {
      if (this.#isStopped || this.#dialling.size >= MAX_DIALS) return;
      if (this.#deps.isMember(address) || this.#dialling.has(address)) continue;
      void this.#join(address).then((outcome) => {
        const isJoined = outcome === 'answered';
        // Puts the address at the end of the list, so that all of them get their turn.
        if (!isJoined) this.#failed.postpone(address);
        this.#deps.onReconnect(isJoined);
      });
    }
  }

  #giveUp(timeoutMs: number): void {
    for (const address of this.#failed.expire(timeoutMs, this.#deps.clock.mono()))
      this.#deps.logger.info('Gave up redialling a peer that was unreachable for too long', { address });
  }

  // ---- one address ----------------------------------------------------------------------------------

  /** Never rejects. */
  #join(address: HostPort): Promise<JoinOutcome> {
    const running = this.#dialling.get(address);
    if (running !== undefined) return running;
    const attempt = this.#attempt(address).finally(() => this.#dialling.delete(address));
    this.#dialling.set(address, attempt);
    return attempt;
  }

  async #attempt(address: HostPort): Promise<JoinOutcome> {
    let worst: JoinOutcome = 'unreachable';
    for (const literal of await this.#literals(address)) {
      const outcome = await this.#dial(literal);
      if (outcome === 'answered' || outcome === 'self') return outcome;
      if (outcome !== 'unreachable') worst = outcome;
    }
    return worst;
  }

  async #dial(address: HostPort): Promise<JoinOutcome> {
    try {
      const others = await this.#deps.join(address);
      // Only our own answer names no other member, or that of a peer that does not list itself.
      if (others > 0) return 'answered';
      this.#own.add(address);
      this.#failed.remove(address);
      return 'self';
    } catch (thrown) {
      if (!(thrown instanceof AppError)) throw thrown;
      this.#deps.logger.debug('Cannot join peer', { address, err: thrown.message });
      return outcomeOf(thrown);
    }
  }

  /** Looks up names whose earlier lookup has failed. */
  async #literals(address: HostPort): Promise<readonly HostPort[]> {
    if (isLiteral(address)) return [address];
    return this.#others((await this.#lookUp(address)) ?? []);
  }

  // ---- names ----------------------------------------------------------------------------------------

  /** Returns all addresses except that of this member. A name is returned as it is if its lookup fails. */
  async #resolveAll(waitWhileEmpty: boolean): Promise<readonly HostPort[]> {
    const lists = await Promise.all(this.#config.peers.map((peer) => this.#resolve(peer, waitWhileEmpty)));
    const all = new Set(this.#others([...lists.flat(), ...this.#databasePeers]));
    for (const address of this.#failed.addresses())
      if (this.#names.isGivenUp(address)) this.#failed.remove(address);
    return [...all].slice(0, MAX_ADDRESSES);
  }

  /** Shares a lookup in progress, since one may take longer than the interval. */
  #resolveAgain(): Promise<readonly HostPort[]> {
    this.#resolving ??= this.#resolveAll(false).finally(() => {
      this.#resolving = undefined;
    });
    return this.#resolving;
  }

  async #resolve(peer: string, waitWhileEmpty: boolean): Promise<readonly HostPort[]> {
    const giveUpAt = this.#deps.clock.mono() + this.#config.peersResolveTimeoutMs;
    for (;;) {
      const addresses = await this.#lookUp(peer);
      if (addresses === undefined) return isServiceName(peer) ? [] : [peer];
      this.#names.update(peer, addresses);
      const others = this.#others(addresses);
      const isLate = this.#deps.clock.mono() + RESOLVE_RETRY_MS > giveUpAt;
      if (others.length > 0 || addresses.length > 0 || !waitWhileEmpty || isLate || this.#isStopped)
        return others;
      await delay(this.#deps.timers, RESOLVE_RETRY_MS);
    }
  }

  /** Returns the literal addresses of a configured peer, or undefined if the lookup failed. */
  async #lookUp(peer: string): Promise<readonly HostPort[] | undefined> {
    try {
      return await resolvePeer(this.#deps.resolver, peer);
    } catch (thrown) {
      this.#deps.logger.debug('Cannot look up peer name', { peer, err: String(thrown) });
      return undefined;
    }
  }

  #others(addresses: readonly HostPort[]): HostPort[] {
    return addresses.filter((address) => !this.#own.has(address));
  }
}

function isLiteral(address: string): boolean {
  try {
    return parseIp(parseHostPort(address, 'cluster peer').host) !== undefined;
  } catch {
    return false;
  }
}

function outcomeOf(error: AppError): JoinOutcome {
  if (error.code === 'deadline') return 'silent';
  // Both a failed dial and an exchange that ended early have the code `unavailable`. Only the latter has
  // `cutShort`.
  const isAnswer = error.facts['cutShort'] === true || error.code === 'invalid' || error.code === 'limit';
  return isAnswer ? 'rejected' : 'unreachable';
}
