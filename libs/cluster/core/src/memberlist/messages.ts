/**
 * @module cluster-core/memberlist/messages
 *
 * The messages of the memberlist protocol and their encoding. Field names are those of the Go structs. They
 * are written in alphabetical order and read in any order. Unknown fields are skipped.
 */
import { AppError } from '@tocsin/kernel';
import { NO_BYTES } from '@tocsin/wire';
import {
  MAX_ERROR_BYTES,
  MAX_META_BYTES,
  MAX_NODES_PER_PUSH_PULL,
  MAX_NODE_NAME_BYTES,
  MAX_STREAM_BYTES,
  MAX_USER_STATE_BYTES,
  MAX_VERSION_BYTES,
} from './limits.ts';
import { RawWriter, SMALL_BYTES } from './raw-msgpack.ts';
import type { RawReader, SignedInts } from './raw-msgpack.ts';

/** The first byte of a message. */
export const messageType = {
  ping: 0,
  indirectPing: 1,
  ack: 2,
  suspect: 3,
  alive: 4,
  dead: 5,
  pushPull: 6,
  compound: 7,
  user: 8,
  compress: 9,
  encrypt: 10,
  nack: 11,
  hasCrc: 12,
  err: 13,
  label: 244,
} as const;

export interface Ping {
  readonly type: 'ping';
  readonly node: string;
  readonly seqNo: number;
  /** Empty (0 or '') if the sender does not include its address. */
  readonly sourceAddr: Uint8Array;
  readonly sourcePort: number;
  readonly sourceNode: string;
}

export interface IndirectPing extends Omit<Ping, 'type'> {
  readonly type: 'indirect-ping';
  readonly nack: boolean;
  readonly port: number;
  readonly target: Uint8Array;
}

export interface PingReply {
  readonly type: 'ack';
  readonly payload: Uint8Array | undefined;
  readonly seqNo: number;
}

interface Nack {
  readonly type: 'nack';
  readonly seqNo: number;
}

export interface Err {
  readonly type: 'err';
  readonly error: string;
}

export interface Suspect {
  readonly type: 'suspect';
  readonly from: string;
  readonly incarnation: number;
  readonly node: string;
}

export interface Dead extends Omit<Suspect, 'type'> {
  readonly type: 'dead';
  /** Equal to `node` if the node itself said goodbye. */
  readonly from: string;
}

export interface Alive {
  readonly type: 'alive';
  readonly addr: Uint8Array;
  readonly incarnation: number;
  readonly meta: Uint8Array | undefined;
  readonly node: string;
  readonly port: number;
  /** Protocol minimum, maximum, current; delegate minimum, maximum, current. */
  readonly vsn: Uint8Array | undefined;
}

export interface User {
  readonly type: 'user';
  readonly payload: Uint8Array;
}

export type PacketMessage = Ping | IndirectPing | PingReply | Nack | Suspect | Dead | Alive | User;
export type StructMessage = Exclude<PacketMessage, User> | Err;

export interface PushPullHeader {
  readonly join: boolean;
  readonly nodes: number;
  readonly userStateLength: number;
}

/** On the wire: 0 alive, 1 suspect, 2 dead, 3 left. */
export type WireState = 'alive' | 'suspect' | 'dead' | 'left';
export const wireStates: readonly WireState[] = ['alive', 'suspect', 'dead', 'left'];

export interface PushNode {
  readonly addr: Uint8Array;
  readonly incarnation: number;
  readonly meta: Uint8Array | undefined;
  readonly name: string;
  readonly port: number;
  readonly state: WireState;
  readonly vsn: Uint8Array | undefined;
}

interface Compressed {
  readonly algorithm: number;
  readonly buffer: Uint8Array;
}

const U32 = 0xffff_ffff;
const U16 = 0xffff;
const ADDRESS_BYTES = 16;

// ---- reading ------------------------------------------------------------------------------------

interface Field<T> {
  /** The name on the wire. */
  readonly key: string;
  readonly empty: T;
  readonly read: (reader: RawReader) => T;
}

/** Returns the reader of a Go struct. As in Go, fields may come in any order, be absent or be unknown. */
function struct<T>(table: { readonly [K in keyof T]: Field<T[K]> }): (reader: RawReader) => T {
  const rows = Object.entries(table as Readonly<Record<string, Field<unknown>>>);
  const byKey = new Map(rows.map(([property, { key, read }]) => [key, { property, read }]));
  const empty = Object.fromEntries(rows.map(([property, field]) => [property, field.empty]));
  return (reader) => {
    const message = { ...empty };
    for (let left = reader.mapHeader(); left > 0; left--) {
      const row = byKey.get(reader.text('field name', MAX_NODE_NAME_BYTES));
      if (row === undefined) reader.skip();
      else message[row.property] = row.read(reader);
    }
    return message as T;
  };
}

const field = <T>(key: string, empty: T, read: Field<T>['read']): Field<T> => ({ key, empty, read });
const text = (key: string, max = MAX_NODE_NAME_BYTES): Field<string> =>
  field(key, '', (reader) => reader.text(key, max));
const integer = (key: string, max: number): Field<number> =>
  field(key, 0, (reader) => reader.integer(key, max));
const flag = (key: string): Field<boolean> => field(key, false, (reader) => reader.boolean(key));

// Copies, because they are kept longer than the packet, whose buffer should be freed.
const copied = <Empty>(key: string, max: number, empty: Empty): Field<Uint8Array | Empty> =>
  field<Uint8Array | Empty>(key, empty, (reader) => {
    const bytes = reader.bytes(key, max);
    return bytes === undefined ? empty : new Uint8Array(bytes);
  });
const address = (key: string): Field<Uint8Array> => copied(key, ADDRESS_BYTES, NO_BYTES);

/** Reads a message after its first byte, `type`. Throws AppError `invalid`. */
export function readStructMessage(type: number, reader: RawReader): StructMessage {
  switch (type) {
    case messageType.ping:
      return { type: 'ping', ...readPing(reader) };
    case messageType.indirectPing:
      return { type: 'indirect-ping', ...readIndirectPing(reader) };
    case messageType.ack:
      return { type: 'ack', ...readPingReply(reader) };
    case messageType.nack:
      return { type: 'nack', ...readNack(reader) };
    case messageType.suspect:
      return { type: 'suspect', ...readAccusation(reader) };
    case messageType.dead:
      return { type: 'dead', ...readAccusation(reader) };
    case messageType.alive:
      return { type: 'alive', ...readAlive(reader) };
    case messageType.err:
      return { type: 'err', ...readErr(reader) };
    default:
      throw AppError.invalid(`message type: ${type} is not expected here`);
  }
}

const seqNo = integer('SeqNo', U32);
const incarnation = integer('Incarnation', U32);
const pingFields = {
  node: text('Node'),
  seqNo,
  sourceAddr: address('SourceAddr'),
  sourcePort: integer('SourcePort', U16),
  sourceNode: text('SourceNode'),
};
const nodeFields = {
  addr: address('Addr'),
  incarnation,
  meta: copied('Meta', MAX_META_BYTES, undefined),
  port: integer('Port', U16),
  vsn: copied('Vsn', MAX_VERSION_BYTES, undefined),
};

const readPing = struct(pingFields);
const readIndirectPing = struct({
  ...pingFields,
  nack: flag('Nack'),
  port: integer('Port', U16),
  target: address('Target'),
});
const readPingReply = struct({
  payload: field('Payload', undefined, (reader) => reader.bytes('Payload', MAX_STREAM_BYTES)),
  seqNo,
});
const readNack = struct({ seqNo });
const readErr = struct({ error: text('Error', MAX_ERROR_BYTES) });
const readAccusation = struct({ from: text('From'), incarnation, node: text('Node') });
const readAlive = struct({ node: text('Node'), ...nodeFields });
const readNodeState = struct<PushNode>({
  name: text('Name'),
  state: field<WireState>(
    'State',
    'alive',
    (reader) => wireStates[reader.integer('State', wireStates.length - 1)] ?? 'dead',
  ),
  ...nodeFields,
});

export function readPushNode(reader: RawReader): PushNode {
  const node = readNodeState(reader);
  if (node.name === '') throw AppError.invalid('Name: a node of a push/pull must have one');
  return node;
}

export const readPushPullHeader: (reader: RawReader) => PushPullHeader = struct({
  join: flag('Join'),
  nodes: integer('Nodes', MAX_NODES_PER_PUSH_PULL),
  userStateLength: integer('UserStateLen', MAX_USER_STATE_BYTES),
});

/** `length` is that of the payload that follows. */
export const readUserHeader: (reader: RawReader) => { readonly length: number } = struct({
  length: integer('UserMsgLen', MAX_USER_STATE_BYTES),
});

/** The returned buffer is a view. */
export const readCompressed: (reader: RawReader) => Compressed = struct({
  algorithm: integer('Algo', 0xff),
  buffer: field('Buf', NO_BYTES, (reader) => reader.bytes('Buf', MAX_STREAM_BYTES) ?? NO_BYTES),
});

// ---- writing ------------------------------------------------------------------------------------

/** Encodes a message, including its type byte. */
export function encodeMessage(message: StructMessage | User): Uint8Array {
  const writer = new RawWriter(message.type === 'user' ? 1 + message.payload.length : SMALL_BYTES);
  switch (message.type) {
    case 'ping':
      return writePing(writer, message);
    case 'indirect-ping':
      return writeIndirectPing(writer, message);
    case 'ack':
      writer.byte(messageType.ack).mapHeader(2).text('Payload').bytes(message.payload);
      return writer.text('SeqNo').unsigned(message.seqNo).done();
    case 'nack':
      return writer.byte(messageType.nack).mapHeader(1).text('SeqNo').unsigned(message.seqNo).done();
    case 'err':
      return writer.byte(messageType.err).mapHeader(1).text('Error').text(message.error).done();
    case 'suspect':
    case 'dead':
      writer.byte(messageType[message.type]).mapHeader(3).text('From').text(message.from);
      writer.text('Incarnation').unsigned(message.incarnation);
      return writer.text('Node').text(message.node).done();
    case 'alive':
      return writeAlive(writer, message);
    case 'user':
      return writer.byte(messageType.user).append(message.payload).done();
  }
}

const sourceFields = (source: Omit<Ping, 'type'>): number =>
  Number(source.sourceAddr.length > 0) + Number(source.sourceNode !== '') + Number(source.sourcePort !== 0);

function writeSource(writer: RawWriter, source: Omit<Ping, 'type'>): void {
  if (source.sourceAddr.length > 0) writer.text('SourceAddr').bytes(source.sourceAddr);
  if (source.sourceNode !== '') writer.text('SourceNode').text(source.sourceNode);
  if (source.sourcePort !== 0) writer.text('SourcePort').unsigned(source.sourcePort);
}

function writePing(writer: RawWriter, ping: Ping): Uint8Array {
  writer.byte(messageType.ping).mapHeader(2 + sourceFields(ping));
  writer.text('Node').text(ping.node).text('SeqNo').unsigned(ping.seqNo);
  writeSource(writer, ping);
  return writer.done();
}

function writeIndirectPing(writer: RawWriter, ping: IndirectPing): Uint8Array {
  writer.byte(messageType.indirectPing).mapHeader(5 + sourceFields(ping));
  writer.text('Nack').boolean(ping.nack).text('Node').text(ping.node);
  writer.text('Port').unsigned(ping.port).text('SeqNo').unsigned(ping.seqNo);
  writeSource(writer, ping);
  return writer.text('Target').bytes(ping.target).done();
}

function writeAlive(writer: RawWriter, alive: Alive): Uint8Array {
  writer.byte(messageType.alive).mapHeader(6).text('Addr').bytes(alive.addr);
  writer.text('Incarnation').unsigned(alive.incarnation).text('Meta').bytes(alive.meta);
  writer.text('Node').text(alive.node).text('Port').unsigned(alive.port);
  return writer.text('Vsn').bytes(alive.vsn).done();
}

export function writePushPullHeader(writer: RawWriter, header: PushPullHeader, ints: SignedInts): void {
  writer.byte(messageType.pushPull).mapHeader(3).text('Join').boolean(header.join);
  writer.text('Nodes').signed(header.nodes, ints);
  writer.text('UserStateLen').signed(header.userStateLength, ints);
}

export function writePushNode(writer: RawWriter, node: PushNode, ints: SignedInts): void {
  writer.mapHeader(7).text('Addr').bytes(node.addr).text('Incarnation').unsigned(node.incarnation);
  writer.text('Meta').bytes(node.meta).text('Name').text(node.name).text('Port').unsigned(node.port);
  writer.text('State').signed(wireStates.indexOf(node.state), ints).text('Vsn').bytes(node.vsn);
}

export function writeUserHeader(writer: RawWriter, length: number, ints: SignedInts): void {
  writer.byte(messageType.user).mapHeader(1).text('UserMsgLen').signed(length, ints);
}

export function encodeCompressed({ algorithm, buffer }: Compressed): Uint8Array {
  const writer = new RawWriter(buffer.length + 32);
  writer.byte(messageType.compress).mapHeader(2).text('Algo').unsigned(algorithm);
  return writer.text('Buf').bytes(buffer).done();
}
