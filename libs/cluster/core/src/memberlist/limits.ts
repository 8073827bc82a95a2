/**
 * Limits on everything that the network can send. If a packet or connection exceeds one, it is dropped. There
 * are no other consequences.
 */

/**
 * Size of a packet before checksum, label and encryption are added. Networks carry datagrams of this size
 * safely.
 */
export const PACKET_BYTES = 1400;
/** More than any valid packet has after decompression. */
export const MAX_OPENED_PACKET_BYTES: number = 256 * 1024;
/** Packets can contain packets. Real peers use up to three levels. */
export const MAX_NESTING = 6;
export const MAX_MESSAGES_PER_PACKET = 4096;

/**
 * Limit for one message on a stream, both compressed and decompressed. Memberlist has the same limit for the
 * latter.
 */
export const MAX_STREAM_BYTES: number = 40 * 1024 * 1024;
/** Decompressed messages may be this many times larger than compressed ones, … */
export const MAX_COMPRESSION_RATIO = 200;
/** … or have this size. A few kilobytes must not make us allocate 40 MiB. */
export const FREE_PLAIN_BYTES: number = 1024 * 1024;
export const MAX_USER_STATE_BYTES: number = 20 * 1024 * 1024;
/**
 * Memberlist accepts 1,048,576. No cluster has that many, and reading them would take hundreds of megabytes.
 */
export const MAX_NODES_PER_PUSH_PULL = 65_536;
/** Includes dead nodes. Messages about further nodes are ignored. */
export const MAX_KNOWN_NODES = 4096;

export const MAX_NODE_NAME_BYTES = 1024;
/** Same limit as in memberlist. Alertmanager sends no metadata. */
export const MAX_META_BYTES = 512;
export const MAX_VERSION_BYTES = 64;
export const MAX_ERROR_BYTES = 4096;
/** Includes unknown fields. */
export const MAX_STRUCT_FIELDS = 64;

export const MAX_INCOMING_PUSH_PULLS = 128;
/** An address gets no further push/pull while it has this many, or while its answers have this size. */
export const MAX_PUSH_PULLS_PER_ADDRESS = 32;
export const MAX_ANSWER_BYTES_PER_ADDRESS: number = 16 * 1024 * 1024;
/** Open incoming connections, including push/pulls. */
export const MAX_INCOMING_STREAMS = 512;
/** Incomplete messages of all connections together. */
export const MAX_BUFFERED_BYTES: number = 96 * 1024 * 1024;
/** Answers that sockets are still sending, of all connections together. */
export const MAX_ANSWER_BYTES: number = 256 * 1024 * 1024;
/** Pings that wait for an ack, including those on behalf of others. */
export const AWAITED_REPLIES_MAX = 4096;
