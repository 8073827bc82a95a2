/**
 * Opens the connections between cluster members: over UDP and TCP or TCP only, and unencrypted, over TLS, or
 * encrypted with shared keys.
 */
import type { GossipConfig, LinkSealing, WorkerMeter } from '@tocsin/cluster-core';
import type { Logger } from '@tocsin/kernel';
import {
  deriveKey,
  openSecrets,
  isLoopbackHost,
  parseListenAddress,
  type FreshFiles,
} from '@tocsin/transport';
import { bindFramedSockets } from './framed-sockets.ts';
import { linkSealing, type Keys } from './sealing.ts';
import { bindAll, type SeveralSockets } from './several-sockets.ts';
import { bindGossipSockets } from './sockets.ts';
import { openGossipTls } from './tls-config.ts';

export interface GossipTransport {
  /** `--cluster.tls-config`, or empty. */
  readonly tlsConfigFile: string;
  /** `--cluster.secret-file`, or empty. Without TLS, gossip is encrypted with a key derived from this secret. */
  readonly secretFile: string;
  /** `--cluster.gossip-encryption` */
  readonly encryption: 'on' | 'off';
  /** `--cluster.tcp-only` */
  readonly isTcpOnly: boolean;
}

export interface TransportDeps {
  readonly meter: WorkerMeter;
  readonly logger: Logger;
}

export interface OpenTransport extends SeveralSockets {
  readonly sealing?: LinkSealing;
  /** True if only members can read and send messages. */
  readonly isPrivate: boolean;
}

/** Rejects with an AppError that names the setting. */
export async function openTransport(
  { config, transport }: { readonly config: GossipConfig; readonly transport: GossipTransport },
  deps: TransportDeps,
): Promise<OpenTransport> {
  const keyring = await openKeys(transport, deps.logger);
  const sealing = keyring && { sealing: sealingWith(keyring, config.label, transport) };
  const isEncrypted = keyring !== undefined && transport.encryption === 'on';
  if (transport.tlsConfigFile === '' && !transport.isTcpOnly)
    return {
      ...(await bindAll(config.bindAddresses, bindGossipSockets)),
      ...sealing,
      isPrivate: isEncrypted,
    };
  const tls =
    transport.tlsConfigFile === ''
      ? undefined
      : await openGossipTls({ path: transport.tlsConfigFile, peers: config.peers, ...deps });
  const { isRequired = false, isVerified = false } = tls?.value.server.rules.clientAuth ?? {};
  const isPrivate = isEncrypted || (isRequired && isVerified);
  const sockets = await bindAll(config.bindAddresses, (address) =>
    bindFramedSockets({ address, tls, ...deps }),
  );
  return { ...sockets, ...sealing, isPrivate };
}

/** Tells whether only members can take part in gossip. A loopback address counts as protected. */
export const isGossipProtected = (transport: GossipTransport, address: string): boolean =>
  transport.tlsConfigFile !== '' ||
  (transport.encryption === 'on' && transport.secretFile !== '') ||
  isLoopbackHost(parseListenAddress(address).host);

const GOSSIP_KEY_BYTES = 32;

/** Undefined when gossip is unencrypted or uses TLS. */
async function openKeys(transport: GossipTransport, logger: Logger): Promise<FreshFiles<Keys> | undefined> {
  if (transport.secretFile === '' || transport.tlsConfigFile !== '') return undefined;
  const derive = (secrets: Keys): Keys =>
    secrets.map((secret) => deriveKey(secret, 'gossip encryption key', GOSSIP_KEY_BYTES));
  return openSecrets(transport.secretFile, derive, logger);
}

const sealingWith = (
  keyring: FreshFiles<Keys>,
  label: string,
  { encryption }: GossipTransport,
): LinkSealing =>
  linkSealing(
    () => {
      // Checking the file takes a moment, so changed keys are used for later messages.
      void keyring.latest();
      return keyring.value;
    },
    label,
    encryption === 'off',
  );
