/** Reads a protobuf message from a table of its fields. Unknown fields are skipped. */
import { NO_BYTES } from './bytes.ts';
import type { ProtoReader } from './proto-reader.ts';

export interface ProtoField<T> {
  readonly number: number;
  /** The value of a field that the message lacks. */
  readonly empty: T;
  /** `before` is what earlier occurrences of the field have given. */
  readonly read: (fields: ProtoReader, before: T) => T;
}

/** Returns the reader of a message. The names in the table are those of the result. */
export function protoMessage<T>(table: { readonly [K in keyof T]: ProtoField<T[K]> }): (
  fields: ProtoReader,
) => T {
  const rows = Object.entries(table as Readonly<Record<string, ProtoField<unknown>>>);
  const byNumber = new Map(rows.map(([name, { number, read }]) => [number, { name, read }]));
  const empty = Object.fromEntries(rows.map(([name, field]) => [name, field.empty]));
  return (fields) => {
    const message = { ...empty };
    while (fields.next()) {
      const row = byNumber.get(fields.field);
      if (row === undefined) fields.skip();
      else message[row.name] = row.read(fields, message[row.name]);
    }
    return message as T;
  };
}

export const protoField = <T>(number: number, empty: T, read: ProtoField<T>['read']): ProtoField<T> => ({
  number,
  empty,
  read,
});

export const uintField = (number: number): ProtoField<number> =>
  protoField(number, 0, (fields) => fields.uint());

export const flagField = (number: number): ProtoField<boolean> =>
  protoField(number, false, (fields) => fields.uint() !== 0);

export const stringField = (number: number): ProtoField<string> =>
  protoField(number, '', (fields) => fields.string());

/** The value shares its memory with the message. */
export const viewField = (number: number): ProtoField<Uint8Array> =>
  protoField(number, NO_BYTES, (fields) => fields.view());

/** `add` reads one occurrence of the field into the list. */
export const listField = <T>(
  number: number,
  add: (fields: ProtoReader, list: T[]) => void,
): ProtoField<readonly T[]> =>
  protoField<readonly T[]>(number, [], (fields, before) => {
    const list = before.length === 0 ? [] : (before as T[]);
    add(fields, list);
    return list;
  });
