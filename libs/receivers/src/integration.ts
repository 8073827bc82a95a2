/**
 * An integration reads its settings once and then sends one or a few requests for each notification. Each has
 * its own folder in `integrations/`.
 */
import type { FailureReason, NotifyRequest, ReceiverData } from '@tocsin/contracts';
import type { HttpConfigDeps, HttpContext } from '@tocsin/http-client';
import type { DialRpc, OutboundMail, OutboundMqtt, Timers } from '@tocsin/kernel';
import type { ReadDocument } from '@tocsin/settings';
import type { TemplateReserve } from '@tocsin/templates';
import type { MailServer } from './mail/mail-server.ts';

export type Delivery = {
  /** Why texts were not sent as configured: a template failed, or the service refuses what it produced. */
  readonly templateFailures?: readonly string[];
  /** If the request asked for it: the message as it was sent. */
  readonly message?: string;
} & (
  | {
      readonly status: 'delivered';
      readonly statusCode: number;
      readonly receiverData?: ReceiverData;
      /** The message may not have arrived (unconfirmed.ts). `error` says why. */
      readonly reason?: 'unconfirmed';
      /** Something that failed although the message was delivered. */
      readonly error?: string;
    }
  | {
      /** After `retry`, another attempt may succeed. */
      readonly status: 'retry' | 'failed';
      readonly reason: FailureReason;
      readonly error: string;
      /** 0 if there was no answer. */
      readonly statusCode: number;
      /** 0 if the receiver did not say. */
      readonly retryAfterMs: number;
      /** The targets that have the message nevertheless (targets.ts). */
      readonly reached?: readonly string[];
    }
);

export interface SendContext extends HttpContext {
  /** Connects to gRPC services of users. If missing, they cannot be called. */
  readonly dialRpc?: DialRpc | undefined;
  /** If missing, mail cannot be sent. */
  readonly mail?: OutboundMail | undefined;
  /** If missing, MQTT messages cannot be sent. */
  readonly mqtt?: OutboundMqtt | undefined;
  /** Used by Grafana contact points without a mail server of their own. */
  readonly mailServer?: MailServer | undefined;
  /** The client for `mailServer`, if `mail` has the firewall for tenants. */
  readonly operatorMail?: OutboundMail | undefined;
  /** The templates of all notifications share it. Previews and checks have none. */
  readonly templateReserve?: TemplateReserve | undefined;
  /** Large messages are built in slices with these. If missing, they are built at once. */
  readonly timers?: Timers | undefined;
  /** W3C trace context to send; '' if there is none. */
  readonly traceparent: string;
}

export interface Integration {
  /** Rejects only with AppError. `failureOf` (delivery.ts) decides whether it is retried. */
  notify(request: NotifyRequest, context: SendContext): Promise<Delivery>;
}

export type Failure = Exclude<Delivery, { readonly status: 'delivered' }>;

export interface ReadDeps extends HttpConfigDeps {
  /** If missing, settings that contain YAML are rejected. */
  readonly readDocument?: ReadDocument | undefined;
  /** Set if the settings are only validated. They may then name files, which only the alertmanager reads. */
  readonly isOnlyChecked?: true;
}
