/** An alertmanager in virtual time, and a record of what its receivers really got. */
import { setImmediate as turn } from 'node:timers/promises';
import { HOUR, TestAlertmanager, type TestAlertmanagerOptions } from '@tocsin/alertmanager-features/testing';
import { checkedAnswer, pathOf, type Arguments, type Endpoint, type Output } from '@tocsin/api';
import { LabelSet, type ReceiverRef } from '@tocsin/model';
import type { IntegrationConfig } from '@tocsin/receivers';
import { readYaml } from '@tocsin/runtime';

export interface Fired {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly agoMs?: number;
}

interface Sent {
  readonly id: string;
  readonly to: string;
  readonly destination: string;
  readonly groupKey: string;
  /** The fingerprints of the firing alerts in the message. */
  readonly firing: readonly string[];
  readonly status: number;
}

export const integrationName = (ref: { receiver: string; integration: string; index: number }): string =>
  `${ref.receiver}/${ref.integration}/${ref.index}`;

export class World {
  readonly alertmanager: TestAlertmanager;
  /** All requests to receivers, oldest first. */
  readonly sent: Sent[] = [];
  /** Integrations with the same settings are one destination, and fail together. */
  readonly #statuses = new Map<string, number>();

  private constructor(alertmanager: TestAlertmanager) {
    this.alertmanager = alertmanager;
    alertmanager.only.answer = ({ alerts, groupKey, notificationId: id, receiver }) => {
      const ref = receiver ?? { groupName: '', integration: '', index: 0 };
      const destination = this.destinationOf(ref);
      const status = this.#statuses.get(destination) ?? 200;
      const firing = alerts
        .filter(({ endsAt }) => endsAt === undefined)
        .map(({ labels }) => LabelSet.of(labels.map(({ name, value }) => [name, value])).fingerprint);
      const to = integrationName({ ...ref, receiver: ref.groupName });
      this.sent.push({ id, to, destination, groupKey, firing, status });
      if (status === 200) return {};
      const error = `unexpected status code ${status}`;
      return status >= 500
        ? { status: 'retry', reason: 'serverError', statusCode: status, error }
        : { status: 'failed', reason: 'clientError', statusCode: status, error };
    };
  }

  static async started(configuration: string, more: Partial<TestAlertmanagerOptions> = {}): Promise<World> {
    const readSecret = (): Promise<string> => Promise.resolve('https://secret.test/');
    const options = { turn, configuration, readDocument: readYaml, readSecret, ...more };
    const world = new World(new TestAlertmanager(options));
    await world.alertmanager.start();
    return world;
  }

  integrationsOf(receiver: string): readonly IntegrationConfig[] {
    const { receivers } = this.alertmanager.service.tenantOf('').configuration;
    return receivers.find(({ name }) => name === receiver)?.integrations ?? [];
  }

  destinationOf({ groupName, index, integration }: ReceiverRef): string {
    const found = this.integrationsOf(groupName).find(
      (each) => each.integration === integration && each.index === index,
    );
    return `${integration} ${JSON.stringify(found?.settings)}`;
  }

  /** From now on, the first integration of the receiver answers with this status. */
  answer(receiver: string, status: number): void {
    const [first] = this.integrationsOf(receiver);
    if (first !== undefined)
      this.#statuses.set(this.destinationOf({ ...first, groupName: receiver }), status);
  }

  fire(...alerts: readonly Fired[]): Promise<void> {
    const { alertmanager } = this;
    return alertmanager.post(
      ...alerts.map(({ agoMs = 0, ...alert }) => ({
        ...alert,
        startsAt: alertmanager.time(-agoMs),
        endsAt: alertmanager.time(24 * HOUR),
      })),
    );
  }

  run(ms: number): Promise<void> {
    return this.alertmanager.run(ms);
  }

  async call<E extends Endpoint>(endpoint: E, given: Arguments<E>): Promise<Output<E>> {
    const target = `/api/v2/tocsin/${pathOf(endpoint, given)}`;
    const { body, status } = await this.alertmanager.request(
      endpoint.method,
      target,
      (given as { body?: unknown }).body,
    );
    if (status !== 200) throw new Error(`${target}: ${status} ${JSON.stringify(body)}`);
    return checkedAnswer(endpoint, body);
  }
}
