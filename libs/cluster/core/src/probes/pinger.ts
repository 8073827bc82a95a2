/** Sends pings through a socket of its own, without being a member. Everything but replies is ignored. */
import { AppError, orAppError } from '@tocsin/kernel';
import type { Clock, HostPort, PacketLink, Timers } from '@tocsin/kernel';
import { NO_BYTES } from '@tocsin/wire';
import { AwaitedReplies } from '../memberlist/awaited-replies.ts';
import { encodeMessage, type Ping } from '../memberlist/messages.ts';
import { openPacket } from '../memberlist/packet.ts';

/** Sends a ping and resolves with the milliseconds until its ack, or undefined if none came in time. */
export type PingAddress = (to: HostPort, timeoutMs: number) => Promise<number | undefined>;

/** The answer goes to the address that the ping came from. Any member answers if `node` is ''. */
export const pingOf = (node: string, seqNo = 1): Ping => ({
  type: 'ping',
  node,
  seqNo,
  sourceAddr: NO_BYTES,
  sourcePort: 0,
  sourceNode: '',
});

/** `replies` must be informed of every ack that arrives on `link`. */
export function pingerOver(
  link: Pick<PacketLink, 'send'>,
  clock: Clock,
  replies: AwaitedReplies,
): PingAddress {
  return (to, timeoutMs) =>
    new Promise((resolve) => {
      const sentAt = clock.mono();
      const seqNo = replies.await(timeoutMs, {
        onAck: () => resolve(clock.mono() - sentAt),
        onTimeout: () => resolve(undefined),
      });
      if (seqNo === undefined) resolve(undefined);
      else link.send(to, encodeMessage(pingOf('', seqNo)));
    });
}

export function standalonePinger(
  link: PacketLink,
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
): PingAddress {
  const replies = new AwaitedReplies(timers);
  link.onPacket((packet) => {
    const opened = orAppError(() => openPacket(packet));
    if (opened instanceof AppError) return;
    for (const message of opened.messages) if (message.type === 'ack') replies.ack(message.seqNo);
  });
  return pingerOver(link, clock, replies);
}
