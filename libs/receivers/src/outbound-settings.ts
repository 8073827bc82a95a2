/**
 * Settings of all programs that send notifications: which networks they may connect to, and their mail
 * server, which can also come from the section `[smtp]` of a `grafana.ini`.
 */
import type { SettingValues } from '@tocsin/settings';
import { IMPLICIT_TLS_PORT, mailAddressOf, type MailServer } from './mail/mail-server.ts';

export const outboundSettings = {
  receiversFirewallBlockPrivateAddresses: {
    type: 'bool',
    flag: 'receivers.firewall.block-private-addresses',
    default: false,
    doc: 'Do not send notifications to this machine, its local link or private networks, even if a name or redirect leads there. Receivers of type grpc do not work at all then. Use this if people you do not fully trust can edit the configuration.',
  },
  receiversFirewallBlockCidrNetworks: {
    type: 'list',
    of: 'string',
    flag: 'receivers.firewall.block-cidr-networks',
    default: [],
    doc: 'Do not send notifications to this network, for example 10.0.0.0/8 or 2001:db8::/32. Repeatable.',
  },
  receiversFirewallTenantNetworks: {
    type: 'list',
    of: 'string',
    flag: 'receivers.firewall.tenant-networks',
    default: [],
    doc: 'A private network, such as 10.8.0.0/16, that receivers may reach although a tenant has written them through the API. The other firewall settings take precedence. Give alertmanagers and receivers the same value. Repeatable.',
  },
  smtpEnabled: {
    type: 'bool',
    flag: 'receivers.smtp.enabled',
    grafana: 'smtp.enabled',
    default: false,
    doc: "Send mail of Grafana's contact points through the mail server that is configured here, unless the `global` section of the configuration names one.",
  },
  smtpHost: {
    type: 'string',
    flag: 'receivers.smtp.host',
    grafana: 'smtp.host',
    default: 'localhost:25',
    doc: 'Mail server, host:port. Port 465 uses TLS from the start.',
  },
  smtpUser: {
    type: 'string',
    flag: 'receivers.smtp.user',
    grafana: 'smtp.user',
    default: '',
    doc: 'User for the login. Empty: no login.',
  },
  smtpPassword: {
    type: 'secret',
    flag: 'receivers.smtp.password',
    grafana: 'smtp.password',
    default: '',
    doc: 'Password for the login.',
  },
  smtpCertFile: {
    type: 'path',
    flag: 'receivers.smtp.cert-file',
    grafana: 'smtp.cert_file',
    default: '',
    doc: 'PEM file with the client certificate.',
  },
  smtpKeyFile: {
    type: 'path',
    flag: 'receivers.smtp.key-file',
    grafana: 'smtp.key_file',
    default: '',
    doc: 'PEM file with the key of the client certificate.',
  },
  smtpSkipVerify: {
    type: 'bool',
    flag: 'receivers.smtp.skip-verify',
    grafana: 'smtp.skip_verify',
    default: false,
    doc: 'Accept any certificate of the server.',
  },
  smtpFromAddress: {
    type: 'string',
    flag: 'receivers.smtp.from-address',
    grafana: 'smtp.from_address',
    default: 'admin@grafana.localhost',
    doc: 'Address of the sender.',
  },
  smtpFromName: {
    type: 'string',
    flag: 'receivers.smtp.from-name',
    grafana: 'smtp.from_name',
    default: 'Grafana',
    doc: 'Name of the sender.',
  },
  smtpEhloIdentity: {
    type: 'string',
    flag: 'receivers.smtp.ehlo-identity',
    grafana: 'smtp.ehlo_identity',
    default: 'localhost',
    doc: 'Host name that is sent to the server.',
  },
  smtpStartTlsPolicy: {
    type: 'enum',
    values: ['OpportunisticStartTLS', 'MandatoryStartTLS', 'NoStartTLS'],
    flag: 'receivers.smtp.starttls-policy',
    grafana: 'smtp.startTLS_policy',
    default: 'OpportunisticStartTLS',
    doc: 'Whether to encrypt the connection with STARTTLS: if the server supports it, always, or never.',
  },
} as const;

export const firewallOptionsOf = (
  values: SettingValues<typeof outboundSettings>,
): {
  blocksPrivateAddresses: boolean;
  blockedNetworks: readonly string[];
  tenantNetworks: readonly string[];
} => ({
  blocksPrivateAddresses: values.receiversFirewallBlockPrivateAddresses,
  blockedNetworks: values.receiversFirewallBlockCidrNetworks,
  tenantNetworks: values.receiversFirewallTenantNetworks,
});

const ENCRYPTION = {
  OpportunisticStartTLS: 'if-offered',
  MandatoryStartTLS: 'required',
  NoStartTLS: 'none',
} as const;

/** Returns undefined if it is not enabled. */
export function ownMailServer(values: SettingValues<typeof outboundSettings>): MailServer | undefined {
  if (!values.smtpEnabled) return undefined;
  const { smtpHost, smtpUser, smtpCertFile, smtpKeyFile } = values;
  const address = mailAddressOf(/:[\w-]+$/.test(smtpHost) ? smtpHost : `${smtpHost}:25`);
  return {
    ...address,
    from: `${JSON.stringify(values.smtpFromName)} <${values.smtpFromAddress}>`,
    hello: values.smtpEhloIdentity,
    encryption: address.port === IMPLICIT_TLS_PORT ? 'from-the-start' : ENCRYPTION[values.smtpStartTlsPolicy],
    tls: {
      ca: undefined,
      certificate: smtpCertFile === '' ? undefined : { file: smtpCertFile },
      key: smtpKeyFile === '' ? undefined : { file: smtpKeyFile },
      serverName: undefined,
      isUnverified: values.smtpSkipVerify,
      minVersion: undefined,
      maxVersion: undefined,
    },
    ...(smtpUser === ''
      ? {}
      : {
          login: {
            username: smtpUser,
            password: values.smtpPassword,
            secret: values.smtpPassword,
            identity: '',
          },
        }),
  };
}
