/** Gives the gRPC services of `proto/` to the transport and to `libs/shared/contracts`. */
import { create, toBinary } from '@bufbuild/protobuf';
import type { DescFile, DescMessage, DescMethod, DescService } from '@bufbuild/protobuf';
import { FileDescriptorSetSchema } from '@bufbuild/protobuf/wkt';
import type { MessageCodec, RpcMethod } from '@tocsin/kernel';
import { decodePlain, encodePlain } from './protobuf-plain.ts';

/** `T` describes the plain form of the message. Decoding throws AppError `invalid`. */
const codecOf = <T>(schema: DescMessage): MessageCodec<T> => ({
  encode: (message) => encodePlain(schema, message as object),
  decode: (bytes) => decodePlain(schema, bytes) as T,
});

export const rpcMethodOf = <Req, Res>(method: DescMethod): RpcMethod<Req, Res> => ({
  path: `/${method.parent.typeName}/${method.name}`,
  kind: method.methodKind === 'unary' ? 'unary' : 'bidi',
  request: codecOf(method.input),
  response: codecOf(method.output),
});

/** Encodes the files of these services, and those that they import, as a `FileDescriptorSet`. */
export function descriptorSetOf(services: readonly DescService[]): Uint8Array {
  const withImports = (file: DescFile): DescFile[] => [...file.dependencies.flatMap(withImports), file];
  const files = new Set(services.flatMap(({ file }) => withImports(file)));
  const set = create(FileDescriptorSetSchema, { file: [...files].map(({ proto }) => proto) });
  return toBinary(FileDescriptorSetSchema, set);
}
