/** The everyday life of one tenant: its Prometheus, and the people who silence, acknowledge and look at its alerts. */
import { delay, type Random } from '@tocsin/kernel';
import { between, pick } from '../faults.ts';
import { seconds } from '../timings.ts';
import type { AlertmanagerProcess } from '../world/alertmanager-process.ts';
import type { Universe } from '../world/universe.ts';
import type { Front } from './front.ts';
import {
  ESCALATE_AFTER_MS,
  GROUP_INTERVAL_MS,
  GROUP_WAIT_MS,
  REPEAT_MS_MAX,
  type History,
  type Trouble,
} from './history.ts';

const RESOLVED_REPEATED_FOR_MS = 15 * 60_000;
/** A cell refuses a silence that has ended by its clock, which may be two hours ahead. */
const SILENCE_MS = 4 * 3_600_000;

/** No reminder is due within a run, so a message without news is a duplicate. */
export const configurationOf = (tenant: string): string => `
route:
  receiver: team
  group_by: [alertname]
  group_wait: ${seconds(GROUP_WAIT_MS)}
  group_interval: ${seconds(GROUP_INTERVAL_MS)}
  repeat_interval: 4h
  routes: [{matchers: ['alertname=~"Page.*"'], receiver: oncall}]
receivers:
  - {name: team, webhook_configs: [{url: 'http://people/team/${tenant}'}]}
  - {name: lead, webhook_configs: [{url: 'http://people/lead/${tenant}'}]}
  - name: oncall
    webhook_configs: [{url: 'http://people/team/${tenant}'}]
    fallback: lead
    escalate_after: ${seconds(ESCALATE_AFTER_MS)}
`;

export interface Labelled {
  readonly labels: { readonly alertname: string; readonly instance: string };
}
export const nameOf = ({ labels }: Labelled): string => `${labels.alertname}/${labels.instance}`;

export class TenantLife {
  /** No further problems begin. */
  isCalm = false;
  readonly #tenant: string;
  readonly #universe: Universe;
  readonly #front: Front;
  readonly #history: History;
  readonly #random: Random;
  readonly #troubles: Trouble[] = [];

  constructor(tenant: string, universe: Universe, front: Front, history: History) {
    this.#tenant = tenant;
    this.#universe = universe;
    this.#front = front;
    this.#history = history;
    this.#random = universe.world.random.fork(`life of ${tenant}`);
  }

  start(): void {
    const random = this.#random;
    // Prometheus repeats at the first evaluation after a minute, so with an interval of a minute it needs two.
    const repeatMs = pick(random, [REPEAT_MS_MAX / 2, REPEAT_MS_MAX]);
    this.#every(repeatMs, () => void this.#post(this.#troubles));
    this.#every(25_000, () => void this.list());
    for (const instance of ['one', 'two'])
      this.#begin('Steady', instance, Infinity, { isAloneInGroup: false });
    const kinds = [this.#brief, this.#pair, this.#page, this.#silenced];
    let count = random.below(kinds.length);
    this.#every(between(random, 40_000, 60_000), () => {
      if (!this.isCalm) kinds[++count % kinds.length]?.(count);
    });
  }

  /** Lists the alerts, through the front or at one replica. */
  async list(replica?: AlertmanagerProcess): Promise<void> {
    const { world } = this.#universe;
    const [at, tenant] = [world.now, this.#tenant];
    const body = await this.#front.ask(tenant, (each) => each.get('/api/v2/alerts', [], tenant), replica);
    if (body === undefined) return;
    const names = (JSON.parse(body) as readonly Labelled[]).map(nameOf);
    this.#history.listings.push({ at, answeredAt: world.now, tenant, names });
  }

  readonly #brief = (count: number): void =>
    void this.#begin(`Brief${count}`, 'one', between(this.#random, 15_000, 200_000));

  readonly #pair = async (count: number): Promise<void> => {
    for (const instance of ['one', 'two']) {
      this.#begin(`Pair${count}`, instance, between(this.#random, 60_000, 400_000), {
        isAloneInGroup: false,
      });
      await this.#wait(0, 60_000);
    }
  };

  readonly #page = async (count: number): Promise<void> => {
    const isAttended = this.#random.below(2) === 0;
    const lastsMs = between(this.#random, 200_000, 500_000);
    const trouble = this.#begin(`Page${count}`, 'one', lastsMs, { escalates: true, isAttended });
    if (!isAttended) return;
    const ack = { filter: [`alertname=${trouble.group}`], createdBy: 'nina' };
    const { world } = this.#universe;
    while (world.now < trouble.until && trouble.acknowledgedAt === undefined) {
      await this.#wait(20_000, 60_000);
      // It is rightly refused if the alert has not arrived or has ended, so a failure does not count.
      const post = (each: AlertmanagerProcess) => each.post('/api/v2/tocsin/acks', ack, this.#tenant);
      if ((await this.#front.ask(undefined, post)) !== undefined) trouble.acknowledgedAt = world.now;
    }
  };

  /** Some silences are expired again before their alert fires. */
  readonly #silenced = async (count: number): Promise<void> => {
    const { world } = this.#universe;
    const [group, tenant] = [`Silenced${count}`, this.#tenant];
    const silence = {
      matchers: [{ name: 'alertname', value: group, isRegex: false }],
      startsAt: this.#time(world.now),
      endsAt: this.#time(world.now + SILENCE_MS),
      createdBy: 'nina',
      comment: 'planned',
    };
    const body = await this.#front.ask(tenant, (each) => each.post('/api/v2/silences', silence, tenant));
    if (body === undefined) return;
    const silencedAt = world.now;
    await this.#wait(2_000, 90_000);
    if (this.#random.below(3) > 0) return void this.#begin(group, 'one', 400_000, { silencedAt });
    const path = `/api/v2/silence/${(JSON.parse(body) as { silenceID: string }).silenceID}`;
    if ((await this.#front.ask(undefined, (each) => each.delete(path, tenant))) === undefined) return;
    const unsilencedAt = world.now;
    await this.#wait(2_000, 90_000);
    this.#begin(group, 'one', 100_000, { unsilencedAt });
  };

  #begin(group: string, instance: string, lastsMs: number, more: Partial<Trouble> = {}): Trouble {
    const { world } = this.#universe;
    const trouble: Trouble = {
      tenant: this.#tenant,
      group,
      name: `${group}/${instance}`,
      isAloneInGroup: true,
      escalates: false,
      from: world.now,
      until: world.now + lastsMs,
      firingAt: [],
      resolvedAt: [],
      ...more,
    };
    this.#troubles.push(trouble);
    this.#history.troubles.push(trouble);
    void this.#post([trouble]);
    if (lastsMs < Infinity) world.at(trouble.until, () => void this.#post([trouble]));
    return trouble;
  }

  async #post(troubles: readonly Trouble[]): Promise<void> {
    const { trace, world } = this.#universe;
    const [{ now }, tenant] = [world, this.#tenant];
    const due = troubles.filter(({ until }) => now < until + RESOLVED_REPEATED_FOR_MS);
    const alerts = due.map(({ from, group, name, until }) => ({
      labels: { alertname: group, instance: name.slice(group.length + 1) },
      startsAt: this.#time(from),
      endsAt: this.#time(now < until ? now + 2 * REPEAT_MS_MAX : until),
    }));
    let via = 'nobody';
    const answer = await this.#front.ask(tenant, (replica) => {
      via = replica.name;
      return replica.post('/api/v2/alerts', alerts, tenant);
    });
    const names = due.map(({ name, until }) => (now < until ? name : `-${name}`)).join(' ');
    trace.add('', `STORY "${tenant}" posts to ${via}${answer === undefined ? ' in vain' : ''}: ${names}`);
    if (answer !== undefined)
      for (const each of due) (now < each.until ? each.firingAt : each.resolvedAt).push(world.now);
  }

  #every(intervalMs: number, act: () => void): void {
    const { timers } = this.#universe.world;
    const tick = (): void => {
      timers.after(intervalMs, tick);
      act();
    };
    timers.after(this.#random.below(intervalMs), tick);
  }

  #wait(fromMs: number, toMs: number): Promise<void> {
    return delay(this.#universe.world.timers, between(this.#random, fromMs, toMs));
  }

  #time(at: number): Date {
    const { clock, now } = this.#universe.world;
    return new Date(clock.wall() - now + at);
  }
}
