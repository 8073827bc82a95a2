/**
 * @module transport/grpc/definitions
 *
 * Service definitions for grpc-js. @grpc/proto-loader creates them from the generated descriptors, so that no
 * .proto file is needed at runtime. Its codecs are replaced by those of libs/shared/contracts.
 */
import { logVerbosity, setLogVerbosity, type MethodDefinition, type ServiceDefinition } from '@grpc/grpc-js';
import { loadFileDescriptorSetFromBuffer, type PackageDefinition } from '@grpc/proto-loader';
import { serviceDescriptors } from '@tocsin/contracts';
import { assert, type MessageCodec, type RpcHandler, type RpcMethod } from '@tocsin/kernel';

// Everything that grpc-js would print is also returned as an error, which Tocsin logs.
setLogVerbosity(logVerbosity.NONE);

/** The maximum message size, enough for about ten thousand alerts. */
export const GRPC_MESSAGE_BYTES_MAX: number = 16 * 1024 * 1024;

/** Stands for a message that could not be decoded, until the call is rejected. */
export class Undecodable {
  readonly cause: unknown;
  constructor(cause: unknown) {
    this.cause = cause;
  }
}

let loaded: PackageDefinition | undefined;
export const packageDefinition = (): PackageDefinition =>
  (loaded ??= loadFileDescriptorSetFromBuffer(Buffer.from(serviceDescriptors())));

export const serialize =
  (codec: MessageCodec<unknown>) =>
  (message: unknown): Buffer => {
    const bytes = codec.encode(message);
    return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  };

// If a deserializer throws, grpc-js returns INTERNAL, although the caller sent invalid data.
export const deserialize =
  (codec: MessageCodec<unknown>) =>
  (bytes: Buffer): unknown => {
    try {
      return codec.decode(bytes);
    } catch (cause) {
      return new Undecodable(cause);
    }
  };

/** Splits `/package.Service/Method` into service and method. */
export function splitPath(path: string): { readonly service: string; readonly name: string } {
  const [, service, name] = path.split('/');
  assert(service !== undefined && name !== undefined, `${path} is not a gRPC method path`);
  return { service, name };
}

/**
 * Returns the definitions of all services that these handlers implement, by name. Every method must exist in
 * proto/.
 */
export function definitionsOf(handlers: readonly RpcHandler[]): ReadonlyMap<string, ServiceDefinition> {
  const services = new Map<string, Record<string, MethodDefinition<unknown, unknown>>>();
  for (const { method } of handlers) {
    const { service, name } = splitPath(method.path);
    const methods = services.get(service) ?? {};
    methods[name] = definitionOf(method);
    services.set(service, methods);
  }
  return services;
}

function definitionOf(method: RpcMethod<unknown, unknown>): MethodDefinition<unknown, unknown> {
  const { service, name } = splitPath(method.path);
  const definition = packageDefinition()[service];
  assert(definition !== undefined && !('format' in definition), `no service ${service} in proto/`);
  const found = (definition as ServiceDefinition)[name];
  assert(found !== undefined, `no method ${method.path} in proto/`);
  const isBidi = method.kind === 'bidi';
  assert(
    found.requestStream === isBidi && found.responseStream === isBidi,
    `${method.path} is not ${method.kind} in proto/`,
  );
  return {
    ...found,
    requestSerialize: serialize(method.request),
    requestDeserialize: deserialize(method.request),
    responseSerialize: serialize(method.response),
    responseDeserialize: deserialize(method.response),
  };
}
