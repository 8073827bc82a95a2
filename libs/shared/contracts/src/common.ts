/**
 * Decoded messages are plain objects. Fields that were not sent are '', 0 or [], and messages that were not
 * sent are undefined.
 */

/** tocsin.model.v1.Label */
export interface Label {
  readonly name: string;
  readonly value: string;
}

/** google.protobuf.Timestamp. An `Instant` of libs/shared/model can be used as one. */
export interface Timestamp {
  /** Seconds since the Unix epoch. */
  readonly seconds: number;
  /** From 0 to 999,999,999. They are added to the seconds, even before 1970. */
  readonly nanos: number;
}
