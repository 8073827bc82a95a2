/** The event recorder as other modules see it. Recording an event never waits and never throws. */

/** The names are keys under `data`. Metrics use snake_case. */
export const recordedTypes = [
  'alertmanagerStartupEvent',
  'alertmanagerShutdownEvent',
  'alertCreated',
  'alertGrouped',
  'alertResolved',
  'notification',
  'silenceCreated',
  'silenceUpdated',
  'silenceMutedAlert',
  'inhibitionMutedAlert',
] as const;
export type RecordedType = (typeof recordedTypes)[number];

/** As in protobuf's JSON mapping, undefined and zero values are left out. */
export type EventData = Readonly<Record<string, unknown>>;

export interface Recorder {
  /** If false, there are no outputs, and callers need not collect any data. */
  readonly isOn: boolean;
  /** `data` is called later, so it must only use values that do not change. */
  record(type: RecordedType, data: () => EventData): void;
}
