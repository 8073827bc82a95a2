/**
 * Logs why the API refused an alert, so that an operator can find out why it never arrived. Anybody can send
 * many such alerts. So there is only one line a minute for each reason, and the only value in it is the name
 * of the alert.
 */
import { ThrottledWarnings } from '@tocsin/cluster-core';
import { messageOf, type AppError, type Clock, type Logger } from '@tocsin/kernel';
import { LabelSet, type Tenant } from '@tocsin/model';
import type { RawAlert } from './alert-set.ts';

const QUIET_MS = 60_000;
const NAME_LENGTH_MAX = 200;

export class RefusedAlerts {
  readonly #warnings: ThrottledWarnings;
  readonly #tenant: { readonly tenant?: Tenant };

  constructor(tenant: Tenant, { clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.#warnings = new ThrottledWarnings(clock, logger, QUIET_MS);
    this.#tenant = tenant === '' ? {} : { tenant };
  }

  alert({ labels }: Pick<RawAlert, 'labels'>, { facts, message }: AppError): void {
    const pairs = labels instanceof LabelSet ? labels.pairs : [...labels];
    const alertname = pairs.find(([name]) => name === 'alertname')?.[1];
    // The remaining text identifies one of a few rules. Numbers in it are limits.
    const reason = withoutValues(message).replaceAll(/\d+/g, 'N');
    this.#warnings.warn(`Refused an alert: ${reason}`, {
      alert: shortened(alertname),
      label: shortened(facts['label']),
      ...this.#tenant,
    });
  }

  /** The alert itself was accepted. */
  longerTexts(alertname: string): void {
    this.#warnings.warn(
      'Not enough memory for the longer annotations of an alert; keeping the earlier ones',
      { alert: shortened(alertname), ...this.#tenant },
    );
  }

  /** The whole request was refused, with all of its alerts. */
  request(error: unknown): void {
    this.#warnings.warn('Refused a request with alerts; check its sender', {
      reason: shortened(
        withoutValues(messageOf(error).replace(/^parsing alerts body from "" failed, because /, '')),
      ),
      ...this.#tenant,
    });
  }
}

const withoutValues = (message: string): string => message.replace(/\s*(?:\.\.\.)?"[^]*"(?:\.\.\.)?/, '');

const shortened = (text: unknown): string | undefined =>
  typeof text === 'string' ? text.slice(0, NAME_LENGTH_MAX) : undefined;
