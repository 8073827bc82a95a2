/**
 * The names are Alertmanager's. `output` is `stdout`, `file:<path>` or `webhook:<index>`, because URLs of
 * webhooks are secret.
 */
export const recorderMetrics = {
  recorded: {
    name: 'alertmanager_events_recorded_total',
    help: 'The total number of events handed to an output of the event recorder, by result.',
    type: 'counter',
    labels: ['event_type', 'output', 'result'],
  },
  bytesWritten: {
    name: 'alertmanager_event_recorder_bytes_written_total',
    help: 'The total number of bytes of events that an output of the event recorder has taken.',
    type: 'counter',
    labels: ['event_type', 'output'],
  },
  dropped: {
    name: 'alertmanager_events_dropped_total',
    help: 'The total number of events lost because the event recorder could not keep up.',
    type: 'counter',
    labels: ['event_type'],
  },
  serializeErrors: {
    name: 'alertmanager_event_serialize_errors_total',
    help: 'The total number of events that could not be serialised.',
    type: 'counter',
    labels: ['event_type'],
  },
  outputDrops: {
    name: 'alertmanager_event_output_drops_total',
    help: 'The total number of events that one output of the event recorder lost because its queue was full, or at its end.',
    type: 'counter',
    labels: ['output'],
  },
  queueLength: {
    name: 'alertmanager_event_recorder_queue_length',
    help: 'Events of the event recorder that wait to be written.',
    type: 'gauge',
    labels: [],
  },
} as const;
