/**
 * @module e2e/support/relay
 *
 * Simulates network faults between replicas without special permissions. Each replica advertises an address
 * of the relay, which forwards or drops what arrives there.
 *
 * When replica A sends a packet to B, the relay forwards it from the advertised address of A. So B also
 * answers through the relay. For TCP connections, the relay finds out in the tables of the kernel which
 * replica has opened them.
 */
import { createSocket, type Socket as UdpSocket } from 'node:dgram';
import { readFileSync, readdirSync, readlinkSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { HOST, freePort, type Stage } from './processes.ts';

interface Node {
  readonly name: string;
  /** The port on which the replica listens. */
  readonly realPort: number;
  /** The port on which the others reach it. */
  readonly port: number;
  readonly udp: UdpSocket;
  readonly tcp: Server;
  pid: number;
}

interface Connection {
  readonly to: string;
  readonly ends: readonly [Socket, Socket];
}

export class Relay {
  readonly #nodes = new Map<string, Node>();
  readonly #connections = new Set<Connection>();
  #isCut: ((from: string, to: string) => boolean) | undefined;
  #isTcpCut: ((from: string, to: string) => boolean) | undefined;
  /** Probability that a packet is lost. 1 blocks UDP. */
  #loss = 0;

  constructor(stage: Stage) {
    stage.onEnd(() => this.#close());
  }

  /** Returns the port to advertise for a replica that listens on `realPort`. */
  async add(name: string, realPort: number): Promise<number> {
    const port = await freePort();
    const udp = createSocket('udp4');
    udp.on('message', (packet, { port: sender }) => this.#packet(node, packet, sender));
    udp.on('error', () => undefined);
    const tcp = createServer({ pauseOnConnect: true }, (socket) => this.#connection(node, socket));
    const node: Node = { name, realPort, port, udp, tcp, pid: 0 };
    await new Promise<void>((resolve) => udp.bind(port, HOST, resolve));
    await new Promise<void>((resolve) => tcp.listen(port, HOST, resolve));
    this.#nodes.set(name, node);
    return port;
  }

  /** Sets the process of a replica. Call this before it opens connections. */
  setPid(name: string, pid: number): void {
    const node = this.#nodes.get(name);
    if (node !== undefined) node.pid = pid;
  }

  /** Disconnects the two sides. Replicas that are in neither list can still reach everybody. */
  partition(one: readonly string[], other: readonly string[]): void {
    const isBetween = (from: string, to: string): boolean => one.includes(from) && other.includes(to);
    const isCut = (from: string, to: string): boolean => isBetween(from, to) || isBetween(to, from);
    this.#isCut = isCut;
    this.#isTcpCut = isCut;
    this.#destroyBlocked();
  }

  /**
   * Drops everything that the replica sends, but not what it receives. TCP needs both directions, so it does
   * not work at all.
   */
  blockOutgoing(name: string): void {
    this.#isCut = (from) => from === name;
    this.#isTcpCut = (from, to) => from === name || to === name;
    this.#destroyBlocked();
  }

  /** Only affects UDP, because TCP retransmits lost packets. */
  setPacketLoss(share: number): void {
    this.#loss = share;
  }

  heal(): void {
    this.#isCut = undefined;
    this.#isTcpCut = undefined;
    this.#loss = 0;
  }

  #destroyBlocked(): void {
    for (const { to, ends } of this.#connections) {
      const from = this.#openerOf(ends[0].remotePort ?? 0) ?? '';
      if (from === '' || this.#isTcpCut?.(from, to) === true) for (const end of ends) end.destroy();
    }
  }

  #packet(to: Node, packet: Buffer, sender: number): void {
    const from = [...this.#nodes.values()].find(({ realPort }) => realPort === sender);
    if (from === undefined || Math.random() < this.#loss || this.#isCut?.(from.name, to.name) === true)
      return;
    from.udp.send(packet, to.realPort, HOST);
  }

  #connection(to: Node, incoming: Socket): void {
    incoming.on('error', () => undefined);
    // Only checked during a partition, because it takes longer than opening a connection. If the client has
    // already closed the connection, it cannot be identified any more, and the connection is dropped.
    if (this.#isTcpCut !== undefined) {
      const from = this.#openerOf(incoming.remotePort ?? 0) ?? '';
      if (from === '' || this.#isTcpCut(from, to.name)) return void incoming.destroy();
    }
    const outgoing = connect(to.realPort, HOST);
    const connection: Connection = { to: to.name, ends: [incoming, outgoing] };
    this.#connections.add(connection);
    for (const end of connection.ends) {
      end.on('error', () => undefined);
      end.on('close', () => {
        this.#connections.delete(connection);
        for (const other of connection.ends) other.destroy();
      });
    }
    incoming.pipe(outgoing);
    outgoing.pipe(incoming);
  }

  #openerOf(port: number): string | undefined {
    const replicas = [...this.#nodes.values()].filter(({ pid }) => pid !== 0);
    // A relay in front of a database has no replicas, and reading the tables of the kernel blocks the test.
    const inode = replicas.length === 0 ? '' : inodeOf(port);
    return replicas.find(({ pid }) => holds(pid, inode))?.name;
  }

  #close(): void {
    for (const { ends } of this.#connections) for (const end of ends) end.destroy();
    for (const { udp, tcp } of this.#nodes.values()) {
      udp.close();
      tcp.close();
    }
  }
}

/** Returns the inode of the socket with this local port, or '' if there is none. */
function inodeOf(port: number): string {
  const own = `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  for (const line of readFileSync('/proc/net/tcp', 'utf8').split('\n')) {
    const fields = line.trim().split(/\s+/);
    if (fields[1]?.endsWith(own) === true) return fields[9] ?? '';
  }
  return '';
}

function holds(pid: number, inode: string): boolean {
  const folder = `/proc/${pid}/fd`;
  try {
    return readdirSync(folder).some((fd) => {
      try {
        return readlinkSync(`${folder}/${fd}`) === `socket:[${inode}]`;
      } catch {
        return false;
      }
    });
  } catch {
    return false;
  }
}
