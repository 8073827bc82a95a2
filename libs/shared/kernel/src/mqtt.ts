import type { HttpTls, MaySend } from './http.ts';

/** Sends messages to MQTT brokers. */
export interface OutboundMqtt {
  /**
   * Resolves when the broker has confirmed the message, as far as `qos` requires. Rejects with AppError
   * `unavailable`, `unauthenticated` (the broker rejects the login), `deadline` or `invalid` (an invalid
   * URL).
   */
  publish(message: {
    /** A URL with the scheme `tcp`, `ssl`, `ws` or `wss`. */
    readonly brokerUrl: string;
    readonly clientId: string;
    readonly login?: { readonly username: string; readonly password: string };
    readonly tls?: HttpTls;
    readonly topic: string;
    readonly payload: string;
    readonly qos: 0 | 1 | 2;
    readonly retain: boolean;
    readonly timeoutMs: number;
    /**
     * Called right before the message is sent. If it returns false, nothing is sent and `publish` rejects
     * with `cancelled`.
     */
    readonly maySend?: MaySend | undefined;
  }): Promise<void>;
}
