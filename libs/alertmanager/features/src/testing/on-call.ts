import type { ShownAck } from '@tocsin/api';
import { configurationOf } from './configuration.ts';
import { TestAlertmanager, reasonOf, type TestAlertmanagerOptions } from './test-alertmanager.ts';

const WEEK_MS = 7 * 24 * 3_600_000;

/** Creates the receivers `team`, `lead` and `boss`, each with the additional settings given under its name. */
export function onCallConfiguration(
  settings: Readonly<Record<string, object>> = {},
  route: object = {},
): object {
  const written = configurationOf({ receivers: ['lead', 'boss'], route: { group_interval: '5m', ...route } });
  const { receivers } = written as { readonly receivers: readonly { readonly name: string }[] };
  return { ...written, receivers: receivers.map((each) => ({ ...each, ...settings[each.name] })) };
}

/** An alertmanager with short ways to do what happens during a shift. All alerts are in the group `Down`. */
export class OnCall extends TestAlertmanager {
  static async started(options: TestAlertmanagerOptions): Promise<OnCall> {
    const onCall = new OnCall(options);
    await onCall.start();
    return onCall;
  }

  /** Lists the requests to receivers like `5:10 team: first notification`, with minutes and seconds. */
  get messages(): readonly string[] {
    return this.only.requests.map(({ at, request: { reason, receiver } }) => {
      const seconds = String(Math.floor(at / 1000) % 60).padStart(2, '0');
      return `${Math.floor(at / 60_000)}:${seconds} ${receiver?.groupName ?? ''}: ${reason}`;
    });
  }

  runToMinute(minute: number): Promise<void> {
    return this.run(minute * 60_000 - this.world.now);
  }

  fire(instance: string, startsAt: string = this.time()): Promise<void> {
    return this.post({ labels: labelsOf(instance), startsAt, endsAt: this.time(WEEK_MS) });
  }

  resolve(instance: string): Promise<void> {
    return this.post({ labels: labelsOf(instance), endsAt: this.time() });
  }

  /** Silences the group, or one of its alerts. */
  async silence(minutes: number, instance?: string): Promise<void> {
    const [name, value] = instance === undefined ? ['alertname', 'Down'] : ['instance', instance];
    await this.json('POST', '/api/v2/silences', {
      matchers: [{ name, value, isRegex: false }],
      startsAt: this.time(),
      endsAt: this.time(minutes * 60_000),
      createdBy: 'nina',
      comment: 'deploy',
    });
  }

  acknowledge(fields: object = {}): Promise<ShownAck> {
    return this.json('POST', '/api/v2/tocsin/acks', {
      filter: ['alertname=Down'],
      createdBy: 'nina',
      ...fields,
    });
  }

  /** Rejects with the status and the text of a refusal. */
  async json<T>(method: string, target: string, sent?: unknown): Promise<T> {
    const { body, status } = await this.request(method, target, sent);
    if (status !== 200) throw new Error(`${status} ${reasonOf(body)}`);
    return body as T;
  }
}

const labelsOf = (instance: string): Record<string, string> => ({
  alertname: 'Down',
  instance,
  severity: 'critical',
});
