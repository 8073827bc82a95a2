/**
 * Finds AWS credentials in the same order as AWS tools: settings, environment variables, a profile in the
 * credentials file, a web identity (Kubernetes), the container, the machine. They may then be used to assume
 * a role.
 */
import { AppError, onAppError } from '@tocsin/kernel';
import { parseIni } from '@tocsin/settings';
import { decodeUtf8 } from '@tocsin/wire';
import { fieldsIn, isSuccess, isTemporary, statusError, type HttpAnswer } from '../answer.ts';
import type { HttpConfigDeps, HttpContext } from '../context.ts';
import type { CredentialCache } from '../credential-cache.ts';
import { formatForm } from '../form.ts';
import type { OutgoingRequest } from '../http-sender.ts';
import { awsErrorOf, awsHost, textIn } from './answers.ts';
import { signatureHeaders, type AwsCredentials } from './signature.ts';

/** The `sigv4` section of the configuration. */
export interface Sigv4Settings {
  readonly access_key: string;
  readonly secret_key: string;
  readonly profile: string;
  readonly role_arn: string;
  readonly external_id: string;
}

interface AwsDeps extends HttpConfigDeps {
  readonly context: HttpContext;
  readonly credentialCache: CredentialCache;
  /** Sends a request to the Security Token Service, through the configured proxy. */
  readonly send: (request: OutgoingRequest) => Promise<HttpAnswer>;
}

/**
 * AWS issues role credentials for an hour. It replaces machine credentials minutes before they expire, so
 * these are not cached as long.
 */
const ROLE_LIFETIME_MS = 3_600_000;
const CREDENTIALS_LIFETIME_MS = 600_000;
/** On AWS, the metadata service answers at once. Elsewhere nothing answers. */
const METADATA_TIMEOUT_MS = 1_000;
const METADATA_BYTES_MAX = 64 * 1024;
const INSTANCE_METADATA_URL = 'http://169.254.169.254/latest';
const CONTAINER_METADATA_URL = 'http://169.254.170.2';

/** Throws AppError `invalid` if neither `given` nor the environment names a region. */
export function awsRegion(given: string | undefined, { environment }: HttpConfigDeps): string {
  const region = given || environment?.('AWS_REGION') || '';
  if (/^[a-z0-9-]+$/.test(region)) return region;
  throw AppError.invalid('sigv4.region is missing or invalid: expected a region such as us-east-1');
}

/** Rejects with AppError if there are no credentials. If AWS has refused them, its fact `awsStatus` is the status. */
export async function awsCredentials(
  settings: Sigv4Settings,
  region: string,
  deps: AwsDeps,
): Promise<AwsCredentials> {
  const { access_key: accessKey, secret_key: secretKey, role_arn: role, external_id: externalId } = settings;
  const given = accessKey === '' ? undefined : { accessKey, secretKey, sessionToken: '' };
  if (given !== undefined && role === '') return given;
  return deps.credentialCache.get([accessKey, role, region].join(' '), deps.context.clock, async () => {
    const found = given ?? (await findCredentials(settings.profile, region, deps));
    if (role === '') return { value: found, lifetimeMs: CREDENTIALS_LIFETIME_MS };
    const fields = { RoleArn: role, ...(externalId === '' ? {} : { ExternalId: externalId }) };
    const value = await assumeRole('AssumeRole', fields, found, region, deps);
    return { value, lifetimeMs: ROLE_LIFETIME_MS };
  });
}

async function findCredentials(profile: string, region: string, deps: AwsDeps): Promise<AwsCredentials> {
  const { context } = deps;
  const variable = (name: string): string => deps.environment?.(name) ?? '';
  if (profile !== '') return profileCredentials(profile, variable, context);
  const accessKey = variable('AWS_ACCESS_KEY_ID');
  if (accessKey !== '') {
    const secretKey = variable('AWS_SECRET_ACCESS_KEY');
    return { accessKey, secretKey, sessionToken: variable('AWS_SESSION_TOKEN') };
  }
  if (variable('AWS_PROFILE') !== '') return profileCredentials(variable('AWS_PROFILE'), variable, context);
  const identity = variable('AWS_WEB_IDENTITY_TOKEN_FILE');
  if (identity !== '') {
    const token = await context.readSecret(identity);
    const fields = { RoleArn: variable('AWS_ROLE_ARN'), WebIdentityToken: token.trim() };
    return assumeRole('AssumeRoleWithWebIdentity', fields, undefined, region, deps);
  }
  const container = variable('AWS_CONTAINER_CREDENTIALS_RELATIVE_URI');
  return container === ''
    ? instanceCredentials(context)
    : parseCredentials(await fetchMetadata(context, 'GET', `${CONTAINER_METADATA_URL}${container}`));
}

/** Calls the Security Token Service. Without `credentials`, the fields contain the proof of identity. */
async function assumeRole(
  action: string,
  fields: Readonly<Record<string, string>>,
  credentials: AwsCredentials | undefined,
  region: string,
  { send, context }: AwsDeps,
): Promise<AwsCredentials> {
  const now = context.clock.wall();
  const url = `https://${awsHost('sts', region)}/`;
  const headers = { 'Content-Type': 'application/x-www-form-urlencoded' };
  const session = { Action: action, RoleSessionName: 'tocsin', Version: '2011-06-15' };
  const body = formatForm(Object.entries({ ...fields, ...session }));
  const toSign = { method: 'POST', url, headers, body, region, service: 'sts' };
  const secretHeaders = credentials === undefined ? {} : signatureHeaders(toSign, credentials, now);
  const task = `operation error STS: ${action}`;
  const answer = await send({ method: 'POST', url, headers, secretHeaders, body }).catch((cause: unknown) => {
    throw cause instanceof AppError
      ? new AppError(cause.code, `${task}: ${cause.message}`, { cause })
      : cause;
  });
  if (!isSuccess(answer.status)) {
    const code = isTemporary(answer.status) ? 'unavailable' : 'permission';
    throw new AppError(code, `${task}: ${statusError(answer, awsErrorOf)}`, {
      facts: { awsStatus: answer.status },
    });
  }
  const accessKey = textIn(answer, 'AccessKeyId');
  if (accessKey === '') throw new AppError('unavailable', `${task}: the answer contains no credentials`);
  const [secretKey, sessionToken] = [textIn(answer, 'SecretAccessKey'), textIn(answer, 'SessionToken')];
  return { accessKey, secretKey, sessionToken };
}

async function profileCredentials(
  profile: string,
  variable: (name: string) => string,
  context: HttpContext,
): Promise<AwsCredentials> {
  const path = variable('AWS_SHARED_CREDENTIALS_FILE') || `${variable('HOME')}/.aws/credentials`;
  const file = parseIni(await context.readSecret(path), path);
  const valueOf = (key: string): string => file.find(profile, key)?.value ?? '';
  if (valueOf('aws_access_key_id') === '')
    throw AppError.invalid(`${path} has no profile ${profile} with an aws_access_key_id`);
  return {
    accessKey: valueOf('aws_access_key_id'),
    secretKey: valueOf('aws_secret_access_key'),
    sessionToken: valueOf('aws_session_token'),
  };
}

/** Uses the role of the EC2 instance that we run on. */
async function instanceCredentials(context: HttpContext): Promise<AwsCredentials> {
  const token = await fetchMetadata(context, 'PUT', `${INSTANCE_METADATA_URL}/api/token`, {
    'X-aws-ec2-metadata-token-ttl-seconds': '60',
  });
  const headers = { 'X-aws-ec2-metadata-token': token };
  const url = `${INSTANCE_METADATA_URL}/meta-data/iam/security-credentials/`;
  const role = await fetchMetadata(context, 'GET', url, headers);
  return parseCredentials(await fetchMetadata(context, 'GET', `${url}${role.trim()}`, headers));
}

function parseCredentials(text: string): AwsCredentials {
  const { AccessKeyId, SecretAccessKey, Token } = fieldsIn(text) ?? {};
  if (typeof AccessKeyId !== 'string' || typeof SecretAccessKey !== 'string') throw noCredentials();
  return {
    accessKey: AccessKeyId,
    secretKey: SecretAccessKey,
    sessionToken: typeof Token === 'string' ? Token : '',
  };
}

/** Ignores configured proxies, because the address is only valid on this machine. */
async function fetchMetadata(
  { http }: HttpContext,
  method: string,
  url: string,
  headers: Readonly<Record<string, string>> = {},
): Promise<string> {
  const limits = { timeoutMs: METADATA_TIMEOUT_MS, maxBytes: METADATA_BYTES_MAX };
  const answer = await http.send({ method, url, headers, ...limits }).catch(onAppError(() => undefined));
  if (answer?.status === 200) return decodeUtf8(answer.body);
  throw noCredentials();
}

const noCredentials = (): AppError =>
  new AppError(
    'unavailable',
    'no AWS credentials: expected sigv4.access_key, AWS_ACCESS_KEY_ID, a profile, or a role of this machine',
  );
