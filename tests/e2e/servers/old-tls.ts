/**
 * A TLS 1.2 server that does not know secure renegotiation (RFC 5746), like some load balancers and firewalls.
 * OpenSSL cannot be made to behave so. It speaks only ECDHE-ECDSA-AES128-GCM-SHA256, and verifies nothing.
 */
import { createCipheriv, createDecipheriv, createECDH, createHash, createHmac } from 'node:crypto';
import { randomBytes, sign, X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Certificate } from './certificates.ts';

const [CHANGE_CIPHER, HANDSHAKE, DATA] = [20, 22, 23];
const join = (...parts: readonly Uint8Array[]): Buffer => Buffer.concat(parts);
const hex = (text: string): Buffer => Buffer.from(text, 'hex');
const number = (bytes: number, value: number): Buffer => hex(value.toString(16).padStart(2 * bytes, '0'));
const sized = (bytes: number, body: Buffer): Buffer => join(number(bytes, body.length), body);
const record = (type: number, body: Buffer): Buffer => join(Buffer.of(type, 3, 3), sized(2, body));

/** The pseudorandom function of TLS 1.2, for up to 64 bytes. */
function derive(secret: Buffer, label: string, ...seeds: readonly Buffer[]): Buffer {
  const mac = (...parts: readonly Buffer[]): Buffer =>
    createHmac('sha256', secret)
      .update(join(...parts))
      .digest();
  const seed = join(Buffer.from(label), ...seeds);
  return join(mac(mac(seed), seed), mac(mac(mac(seed)), seed));
}

export function withoutSecureRenegotiation(socket: Socket, certificate: Certificate): Duplex {
  const [exchange, ours] = [createECDH('prime256v1'), randomBytes(32)];
  let [theirs, master, keys, transcript, input] = [join(), join(), join(), join(), join()];
  let [isEncrypted, sent] = [false, 0];
  const message = (type: number, ...parts: readonly Buffer[]): Buffer => {
    const whole = join(Buffer.of(type), sized(3, join(...parts)));
    transcript = join(transcript, whole);
    return whole;
  };
  const encrypted = (type: number, body: Buffer): Buffer => {
    const counter = number(8, sent++);
    const cipher = createCipheriv('aes-128-gcm', keys.subarray(16, 32), join(keys.subarray(36, 40), counter));
    cipher.setAAD(join(counter, Buffer.of(type, 3, 3), number(2, body.length)));
    return record(type, join(counter, cipher.update(body), cipher.final(), cipher.getAuthTag()));
  };
  const decrypted = (body: Buffer): Buffer =>
    createDecipheriv(
      'aes-128-gcm',
      keys.subarray(0, 16),
      join(keys.subarray(32, 36), body.subarray(0, 8)),
    ).update(body.subarray(8, -16));
  const stream = new Duplex({
    read: () => undefined,
    write: (chunk: Buffer, _, done) => void socket.write(encrypted(DATA, chunk), () => done()),
    final: () => void socket.end(),
  });
  const shakeHands = (body: Buffer): void => {
    transcript = join(transcript, body);
    if (body[0] === 1) {
      theirs = body.subarray(6, 38);
      const share = join(hex('030017'), sized(1, exchange.generateKeys()));
      const signature = sign('sha256', join(theirs, ours, share), certificate.keys.privateKey);
      const flight = join(
        message(2, hex('0303'), ours, hex('00c02b00')),
        message(11, sized(3, sized(3, new X509Certificate(certificate.pem).raw))),
        message(12, share, hex('0403'), sized(2, signature)),
        message(14),
      );
      socket.write(record(HANDSHAKE, flight));
    } else if (body[0] === 16) {
      master = derive(exchange.computeSecret(body.subarray(5)), 'master secret', theirs, ours).subarray(
        0,
        48,
      );
      keys = derive(master, 'key expansion', ours, theirs);
    } else {
      const proof = derive(master, 'server finished', createHash('sha256').update(transcript).digest());
      const finished = encrypted(HANDSHAKE, message(20, proof.subarray(0, 12)));
      socket.write(join(record(CHANGE_CIPHER, Buffer.of(1)), finished));
    }
  };
  socket.on('data', (chunk: Buffer) => {
    input = join(input, chunk);
    while (input.length >= 5 && input.length >= 5 + input.readUInt16BE(3)) {
      const [type, body] = [input[0], input.subarray(5, 5 + input.readUInt16BE(3))];
      input = input.subarray(5 + body.length);
      if (type === CHANGE_CIPHER) isEncrypted = true;
      else if (type === HANDSHAKE) shakeHands(isEncrypted ? decrypted(body) : body);
      else if (type === DATA) stream.push(decrypted(body));
    }
  });
  return stream;
}
