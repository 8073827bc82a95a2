/** Sends pings through a socket of its own, without being a member. Everything but replies is ignored. */
import { AppError, orAppError } from '@tocsin/kernel';
import type { Clock, HostPort, PacketLink, Timers } from '@tocsin/kernel';
import { AwaitedReplies } from '../memberlist/awaited-replies.ts';
import { openPacket } from '../memberlist/packet.ts';
import { sizedPing } from './ping-size.ts';

/** Sends a ping and resolves with the milliseconds until its ack, or undefined if none came in time. */
export type PingAddress = (to: HostPort, bytes: number, timeoutMs: number) => Promise<number | undefined>;

/** `replies` must be informed of every ack that arrives on `link`. */
export function pingerOver(
  link: Pick<PacketLink, 'send'>,
  clock: Clock,
  replies: AwaitedReplies,
): PingAddress {
  return (to, bytes, timeoutMs) =>
    new Promise((resolve) => {
      const sentAt = clock.mono();
      const seqNo = replies.await(timeoutMs, {
        onAck: () => resolve(clock.mono() - sentAt),
        onTimeout: () => resolve(undefined),
      });
      if (seqNo === undefined) resolve(undefined);
      else link.send(to, sizedPing(seqNo, bytes));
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
