/**
 * @module cluster/memberlist/messages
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
export const messageType: {
  readonly ping: 0;
  readonly indirectPing: 1;
  readonly ack: 2;
  readonly suspect: 3;
  readonly alive: 4;
  readonly dead: 5;
  readonly pushPull: 6;
  readonly compound: 7;
  readonly user: 8;
  readonly compress: 9;
  readonly encrypt: 10;
  readonly nack: 11;
  readonly hasCrc: 12;
  readonly err: 13;
  readonly label: 244;
} = {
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
};

export interface Ping {
  readonly type: 'ping';
  readonly node: string;
  readonly seqNo: number;
  /** Empty (0 or '') if the sender does not include its address. */
  readonly sourceAddr: Uint8Array;
  readonly sourcePort: number;
  readonly sourceNode: string;
}

export interface IndirectPing {
  readonly type: 'indirect-ping';
  readonly nack: boolean;
  readonly node: string;
  readonly port: number;
  readonly seqNo: number;
  readonly target: Uint8Array;
  readonly sourceAddr: Uint8Array;
  readonly sourcePort: number;
  readonly sourceNode: string;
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

export interface Dead {
  readonly type: 'dead';
  /** Equal to `node` if the node itself said goodbye. */
  readonly from: string;
  readonly incarnation: number;
  readonly node: string;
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

type Mutable<T> = { -readonly [K in keyof T]: T[K] };
/** Functions that read a field of the message and set it in the object. */
type FieldReaders<T> = Readonly<Record<string, (into: Mutable<T>, reader: RawReader) => void>>;

function readStruct<T>(reader: RawReader, into: Mutable<T>, fields: FieldReaders<T>): T {
  for (let left = reader.mapHeader(); left > 0; left--) {
    const key = reader.text('field name', MAX_NODE_NAME_BYTES);
    const read = Object.hasOwn(fields, key) ? fields[key] : undefined;
    if (read === undefined) reader.skip();
    else read(into, reader);
  }
  return into;
}

const name = (reader: RawReader, field: string): string => reader.text(field, MAX_NODE_NAME_BYTES);
// Copies, because they are kept longer than the packet, whose buffer should be freed.
const copied = (reader: RawReader, field: string, max: number): Uint8Array | undefined => {
  const bytes = reader.bytes(field, max);
  return bytes === undefined ? undefined : new Uint8Array(bytes);
};
const address = (reader: RawReader, field: string): Uint8Array =>
  copied(reader, field, ADDRESS_BYTES) ?? NO_BYTES;

/** Reads a message after its first byte, `type`. Throws AppError `invalid`. */
export function readStructMessage(type: number, reader: RawReader): StructMessage {
  switch (type) {
    case messageType.ping:
      return readPing(reader);
    case messageType.indirectPing:
      return readIndirectPing(reader);
    case messageType.ack:
      return readPingReply(reader);
    case messageType.nack:
      return readNack(reader);
    case messageType.suspect:
      return { type: 'suspect', ...readAccusation(reader) };
    case messageType.dead:
      return { type: 'dead', ...readAccusation(reader) };
    case messageType.alive:
      return readAlive(reader);
    case messageType.err:
      return readErr(reader);
    default:
      throw AppError.invalid(`message type: ${type} is not expected here`);
  }
}

const sourceReaders: FieldReaders<Source> = {
  SourceAddr: (into, r) => (into.sourceAddr = address(r, 'SourceAddr')),
  SourcePort: (into, r) => (into.sourcePort = r.integer('SourcePort', U16)),
  SourceNode: (into, r) => (into.sourceNode = name(r, 'SourceNode')),
};

const pingReaders: FieldReaders<Ping> = {
  ...sourceReaders,
  Node: (into, r) => (into.node = name(r, 'Node')),
  SeqNo: (into, r) => (into.seqNo = r.integer('SeqNo', U32)),
};

const readPing = (reader: RawReader): Ping =>
  readStruct(
    reader,
    { type: 'ping', node: '', seqNo: 0, sourceAddr: NO_BYTES, sourcePort: 0, sourceNode: '' },
    pingReaders,
  );

const indirectPingReaders: FieldReaders<IndirectPing> = {
  ...sourceReaders,
  Nack: (into, r) => (into.nack = r.boolean('Nack')),
  Node: (into, r) => (into.node = name(r, 'Node')),
  Port: (into, r) => (into.port = r.integer('Port', U16)),
  SeqNo: (into, r) => (into.seqNo = r.integer('SeqNo', U32)),
  Target: (into, r) => (into.target = address(r, 'Target')),
};

const readIndirectPing = (reader: RawReader): IndirectPing =>
  readStruct(
    reader,
    {
      type: 'indirect-ping',
      nack: false,
      node: '',
      port: 0,
      seqNo: 0,
      target: NO_BYTES,
      sourceAddr: NO_BYTES,
      sourcePort: 0,
      sourceNode: '',
    },
    indirectPingReaders,
  );

const pingReplyReaders: FieldReaders<PingReply> = {
  Payload: (into, r) => (into.payload = r.bytes('Payload', MAX_STREAM_BYTES)),
  SeqNo: (into, r) => (into.seqNo = r.integer('SeqNo', U32)),
};
const readPingReply = (reader: RawReader): PingReply =>
  readStruct(reader, { type: 'ack', payload: undefined, seqNo: 0 }, pingReplyReaders);

const npingReplyReaders: FieldReaders<Nack> = { SeqNo: (into, r) => (into.seqNo = r.integer('SeqNo', U32)) };
const readNack = (reader: RawReader): Nack =>
  readStruct(reader, { type: 'nack', seqNo: 0 }, npingReplyReaders);

const errReaders: FieldReaders<Err> = {
  Error: (into, r) => (into.error = r.text('Error', MAX_ERROR_BYTES)),
};
const readErr = (reader: RawReader): Err => readStruct(reader, { type: 'err', error: '' }, errReaders);

type Accusation = Omit<Suspect, 'type'>;
const accusationReaders: FieldReaders<Accusation> = {
  From: (into, r) => (into.from = name(r, 'From')),
  Incarnation: (into, r) => (into.incarnation = r.integer('Incarnation', U32)),
  Node: (into, r) => (into.node = name(r, 'Node')),
};
const readAccusation = (reader: RawReader): Accusation =>
  readStruct(reader, { from: '', incarnation: 0, node: '' }, accusationReaders);

type NodeFields = Pick<Alive, 'addr' | 'incarnation' | 'meta' | 'port' | 'vsn'>;
const nodeReaders: FieldReaders<NodeFields> = {
  Addr: (into, r) => (into.addr = address(r, 'Addr')),
  Incarnation: (into, r) => (into.incarnation = r.integer('Incarnation', U32)),
  Meta: (into, r) => (into.meta = copied(r, 'Meta', MAX_META_BYTES)),
  Port: (into, r) => (into.port = r.integer('Port', U16)),
  Vsn: (into, r) => (into.vsn = copied(r, 'Vsn', MAX_VERSION_BYTES)),
};
const emptyNode: NodeFields = { addr: NO_BYTES, incarnation: 0, meta: undefined, port: 0, vsn: undefined };

const aliveReaders: FieldReaders<Alive> = {
  ...nodeReaders,
  Node: (into, r) => (into.node = name(r, 'Node')),
};
const readAlive = (reader: RawReader): Alive =>
  readStruct(reader, { type: 'alive', node: '', ...emptyNode }, aliveReaders);

const pushNodeReaders: FieldReaders<PushNode> = {
  ...nodeReaders,
  Name: (into, r) => (into.name = name(r, 'Name')),
  State: (into, r) => (into.state = wireStates[r.integer('State', wireStates.length - 1)] ?? 'dead'),
};
export function readPushNode(reader: RawReader): PushNode {
  const node = readStruct(reader, { name: '', state: 'alive', ...emptyNode }, pushNodeReaders);
  if (node.name === '') throw AppError.invalid('Name: a node of a push/pull must have one');
  return node;
}

const pushPullReaders: FieldReaders<PushPullHeader> = {
  Join: (into, r) => (into.join = r.boolean('Join')),
  Nodes: (into, r) => (into.nodes = r.integer('Nodes', MAX_NODES_PER_PUSH_PULL)),
  UserStateLen: (into, r) => (into.userStateLength = r.integer('UserStateLen', MAX_USER_STATE_BYTES)),
};
export const readPushPullHeader = (reader: RawReader): PushPullHeader =>
  readStruct(reader, { join: false, nodes: 0, userStateLength: 0 }, pushPullReaders);

const userReaders: FieldReaders<{ length: number }> = {
  UserMsgLen: (into, r) => (into.length = r.integer('UserMsgLen', MAX_USER_STATE_BYTES)),
};
/** Returns the length of the payload that follows. */
export const readUserHeader = (reader: RawReader): number =>
  readStruct(reader, { length: 0 }, userReaders).length;

const compressedReaders: FieldReaders<Compressed> = {
  Algo: (into, r) => (into.algorithm = r.integer('Algo', 0xff)),
  Buf: (into, r) => (into.buffer = r.bytes('Buf', MAX_STREAM_BYTES) ?? NO_BYTES),
};
/** The returned buffer is a view. */
export const readCompressed = (reader: RawReader): Compressed =>
  readStruct(reader, { algorithm: 0, buffer: NO_BYTES }, compressedReaders);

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

interface Source {
  readonly sourceAddr: Uint8Array;
  readonly sourcePort: number;
  readonly sourceNode: string;
}

const sourceFields = (source: Source): number =>
  Number(source.sourceAddr.length > 0) + Number(source.sourceNode !== '') + Number(source.sourcePort !== 0);

function writeSource(writer: RawWriter, source: Source): void {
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
