import type { Clock, OutboundHttp } from '@tocsin/kernel';
import { encodeUtf8 } from '@tocsin/wire';

export type Sent = Parameters<OutboundHttp['send']>[0];
export interface Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export class FakeHttp implements OutboundHttp {
  readonly sent: Sent[] = [];
  /** By default, every request gets a 200. */
  answer: (request: Sent) => Answer | Promise<Answer> = () => ({ status: 200 });

  async send(request: Sent): ReturnType<OutboundHttp['send']> {
    this.sent.push(request);
    const { status, headers = {}, body = '' } = await this.answer(request);
    return { status, headers, body: encodeUtf8(body) };
  }
}

export class HandClock implements Clock {
  now = 1_795_308_430_000;
  wall(): number {
    return this.now;
  }
  mono(): number {
    return this.now;
  }
}
