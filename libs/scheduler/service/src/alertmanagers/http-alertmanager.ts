/**
 * @module scheduler-service/alertmanagers/http-alertmanager
 *
 * Sends alerts to an Alertmanager that is not Tocsin, such as those of Prometheus, Mimir and Grafana. Like
 * Prometheus, it uses `POST …/api/v2/alerts`. There is only one request at a time, so that an older state
 * never arrives after a newer one.
 *
 * The answer applies to the whole request, not to each alert. One invalid alert would therefore block all
 * others forever. When a request is rejected because of its content, it is split in half again and again
 * until the invalid alerts are found.
 *
 * Alertmanagers before 0.27 reject label names that Prometheus 3 allows. When that happens for the first
 * time, the names are converted like in Grafana, from then on for all alerts.
 */
import type { AlertBatch, AlertBatchReceipt, Rejection, WireAlert } from '@tocsin/contracts';
import { AppError, messageOf } from '@tocsin/kernel';
import type { RpcStream, StreamHandlers } from '@tocsin/kernel';
import { classicLabelNames, formatMillis, isClassicLabelName, LabelSet, relabel } from '@tocsin/model';
import type { RelabelRule } from '@tocsin/model';
import type { AlertmanagerLink } from './alertmanager-link.ts';

/** Sends one request. Never rejects because of the network or the server. */
export type PostAlerts = (request: {
  readonly body: string;
  readonly contentType: string;
  readonly timeoutMs: number;
  readonly traceparent: string;
}) => Promise<{
  /** 0 if there was no answer. */
  readonly statusCode: number;
  /** The error without secrets. Missing after success. */
  readonly error?: string;
}>;

export interface HttpAlertmanagerConfig {
  /** Scheme, host, port and path, without user and password. */
  readonly url: string;
  readonly timeoutMs: number;
  /** `alert_relabel_configs`. Alerts that they drop are not sent. */
  readonly alertRelabelRules: readonly RelabelRule[];
}

/** Statuses for rejected content, where a retry does not help: malformed, too large, unprocessable. */
const REFUSALS: ReadonlySet<number> = new Set([400, 413, 422]);

export class HttpAlertmanager implements AlertmanagerLink {
  readonly target: string;
  readonly kind = 'external';
  readonly hasTimeouts = true;
  readonly #config: HttpAlertmanagerConfig;
  readonly #post: PostAlerts;
  #hasClassicNames = false;

  constructor(config: HttpAlertmanagerConfig, post: PostAlerts) {
    this.target = config.url;
    this.#config = config;
    this.#post = post;
  }

  open(handlers: StreamHandlers<AlertBatchReceipt>): RpcStream<AlertBatch> {
    let isOpen = true;
    const close = (): void => void (isOpen = false);
    return {
      send: (batch) => {
        this.#deliver(batch).then(
          (rejections) => {
            if (isOpen) handlers.onMessage({ number: batch.number, rejections });
            if (isOpen) handlers.onDrain?.();
          },
          (cause: unknown) => {
            if (!isOpen) return;
            close();
            handlers.onEnd(cause instanceof AppError ? cause : new AppError('internal', messageOf(cause)));
          },
        );
        return false;
      },
      end: close,
      cancel: close,
    };
  }

  async #deliver({ alerts, traceparent }: AlertBatch): Promise<readonly Rejection[]> {
    const { alertRelabelRules } = this.#config;
    const kept = alerts.flatMap((alert, index): readonly Numbered[] => {
      const labels = relabel(labelSetOf(alert.labels), alertRelabelRules);
      return labels === undefined || labels.size === 0 ? [] : [{ index, alert, labels }];
    });
    return kept.length === 0 ? [] : this.#send(kept, traceparent);
  }

  /** Rejects with AppError if a retry may help. */
  async #send(alerts: readonly Numbered[], traceparent: string): Promise<readonly Rejection[]> {
    const refusal = await this.#request(alerts, traceparent, this.#hasClassicNames);
    if (refusal === undefined) return [];
    if (!this.#hasClassicNames && alerts.some(hasNewNames)) {
      this.#hasClassicNames = (await this.#request(alerts, traceparent, true)) === undefined;
      if (this.#hasClassicNames) return [];
    }
    const [first] = alerts;
    if (alerts.length === 1 && first !== undefined) return [{ index: first.index, reason: refusal }];
    const half = Math.ceil(alerts.length / 2);
    return [
      ...(await this.#send(alerts.slice(0, half), traceparent)),
      ...(await this.#send(alerts.slice(half), traceparent)),
    ];
  }

  /** Returns why the content was rejected, or undefined if it was accepted. */
  async #request(
    alerts: readonly Numbered[],
    traceparent: string,
    isClassic: boolean,
  ): Promise<string | undefined> {
    const { statusCode, error } = await this.#post({
      body: JSON.stringify(alerts.map((alert) => alertJson(alert, isClassic))),
      contentType: 'application/json',
      timeoutMs: this.#config.timeoutMs,
      traceparent,
    });
    if (error === undefined) return undefined;
    if (REFUSALS.has(statusCode)) return error;
    throw new AppError('unavailable', error);
  }
}

interface Numbered {
  /** Position in the batch. */
  readonly index: number;
  readonly alert: WireAlert;
  readonly labels: LabelSet;
}

const labelSetOf = (labels: WireAlert['labels']): LabelSet =>
  LabelSet.of(labels.map(({ name, value }) => [name, value]));

const hasNewNames = ({ alert, labels }: Numbered): boolean =>
  !labels.names.every(isClassicLabelName) || !alert.annotations.every(({ name }) => isClassicLabelName(name));

function alertJson({ alert, labels }: Numbered, isClassic: boolean): unknown {
  const shown = (set: LabelSet): unknown =>
    Object.fromEntries((isClassic ? classicLabelNames(set) : set).pairs);
  const { annotations, endsAt, generatorUrl, startsAt } = alert;
  return {
    labels: shown(labels),
    annotations: shown(labelSetOf(annotations)),
    ...(startsAt === undefined ? {} : { startsAt: formatMillis({ ...startsAt, offsetMinutes: 0 }) }),
    ...(endsAt === undefined ? {} : { endsAt: formatMillis({ ...endsAt, offsetMinutes: 0 }) }),
    generatorURL: generatorUrl,
  };
}
