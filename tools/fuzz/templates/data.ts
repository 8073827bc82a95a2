/** What templates are rendered with here and in Go: values as `[kind, content]`, numbers as texts. */
import { parseInstant, zeroInstant } from '@tocsin/model';
import {
  duration,
  GoComplex,
  GoMap,
  kvOf,
  listOf,
  listOfStrings,
  MAP_OF_ANY,
  MAP_OF_FLOAT,
  MAP_OF_STRING,
  notificationValue,
  timeOf,
  type Value,
} from '@tocsin/templates';
import { readNotification, type RawNotification } from '../../../tests/conformance/src/template-data.ts';

type Texts = Readonly<Record<string, string>>;

type Encoded =
  | readonly ['nil']
  | readonly ['bool', boolean]
  | readonly ['string' | 'int' | 'float' | 'duration' | 'time', string]
  | readonly ['complex', readonly [number, number]]
  | readonly ['strings', readonly string[]]
  | readonly ['texts' | 'labels', Texts]
  | readonly ['numbers', Readonly<Record<string, number>>]
  | readonly ['list', readonly Encoded[]]
  | readonly ['map', Readonly<Record<string, Encoded>>]
  | readonly ['notification', RawNotification];

const mapOf = <T extends Value>(content: Readonly<Record<string, T>>): Map<string, Value> =>
  new Map(Object.entries(content));

export function decode(value: Encoded): Value {
  switch (value[0]) {
    case 'nil':
      return null;
    case 'int':
      return BigInt(value[1]);
    case 'float':
      return value[1].endsWith('Inf') ? Number(`${value[1]}inity`) : Number(value[1]);
    case 'duration':
      return duration(BigInt(value[1]));
    case 'time':
      return timeOf(parseInstant(value[1]) ?? zeroInstant);
    case 'complex':
      return new GoComplex(...value[1]);
    case 'strings':
      return listOfStrings(value[1]);
    case 'texts':
      return new GoMap(MAP_OF_STRING, mapOf(value[1]));
    case 'labels':
      return kvOf(Object.entries(value[1]));
    case 'numbers':
      return new GoMap(MAP_OF_FLOAT, mapOf(value[1]));
    case 'list':
      return listOf(value[1].map(decode));
    case 'map':
      return new GoMap(
        MAP_OF_ANY,
        new Map(Object.entries(value[1]).map(([name, item]) => [name, decode(item)])),
      );
    case 'notification':
      return notificationValue(readNotification(value[1]));
    default:
      return value[1];
  }
}

const alert = (
  status: 'firing' | 'resolved',
  instance: string,
  more: Texts,
  annotations: Texts,
): RawNotification['alerts'][number] => ({
  status,
  labels: { alertname: 'DiskFull', instance, severity: 'critical', ...more },
  annotations,
  startsAt: '2026-11-22T09:05:03.25Z',
  endsAt: status === 'firing' ? '0001-01-01T00:00:00Z' : '2026-11-22T10:06:00Z',
  generatorURL: `http://prometheus:9090/graph?g0.expr=up%7Binstance%3D%22${instance}%22%7D+%3D%3D+0&g0.tab=1`,
  fingerprint: 'a15d0a5496941cfb',
});

export const NOTIFICATION: RawNotification = {
  receiver: 'team\\.x',
  status: 'firing',
  alerts: [
    alert(
      'firing',
      'web-1:9100',
      { zone: 'b' },
      { summary: 'Disk <full> & "hot"', runbook_url: 'https://rb/x?a=1&b=2' },
    ),
    alert('firing', 'web-2:9100', {}, { summary: 'Größe 95 %\nsecond line' }),
    alert('resolved', 'db-1', { team: "o'neil" }, {}),
  ],
  notification_reason: '',
  groupLabels: { alertname: 'DiskFull' },
  commonLabels: { alertname: 'DiskFull', severity: 'critical', Zone: 'eu' },
  commonAnnotations: {},
  routeLabels: {},
  externalURL: 'http://alertmanager:9093',
};

export const DATA: Readonly<Record<string, Encoded>> = {
  notification: ['notification', NOTIFICATION],
  values: [
    'map',
    {
      text: ['string', 'hello wORLD foo-bar'],
      empty: ['string', ''],
      markup: ['string', `<a href="x?y=1&z=ä">&amp; 'b' + \`c\`</a>\n`],
      unicode: ['string', 'Größe ẞß İi 世界 😀 e\u0301 \u00a0\u200b\u2028'],
      odd: ['string', '\u0000\u0007\t\r\n\u001b\u007f\u0085\ufeff\ufffd\\'],
      number: ['string', '12.5'],
      int: ['int', '42'],
      negative: ['int', '-7'],
      zero: ['int', '0'],
      large: ['int', '9007199254740993'],
      float: ['float', '3.14159'],
      half: ['float', '-0.5'],
      whole: ['float', '100'],
      huge: ['float', '1.5e21'],
      tiny: ['float', '1.234567e-7'],
      nan: ['float', 'NaN'],
      infinite: ['float', '+Inf'],
      complex: ['complex', [1.5, -2]],
      yes: ['bool', true],
      no: ['bool', false],
      nothing: ['nil'],
      list: [
        'list',
        [
          ['int', '1'],
          ['string', 'two'],
          ['float', '3.5'],
          ['nil'],
          ['bool', true],
          ['list', [['string', 'x']]],
        ],
      ],
      ints: [
        'list',
        [
          ['int', '3'],
          ['int', '1'],
          ['int', '2'],
        ],
      ],
      none: ['list', []],
      strings: ['strings', ['b', 'a', 'ü']],
      map: [
        'map',
        { b: ['int', '2'], a: ['string', 'x'], nested: ['map', { c: ['float', '1'], d: ['nil'] }] },
      ],
      texts: ['texts', { k: 'v', '<x>': '"y"' }],
      numbers: ['numbers', { B: 2.25, A: 1e6 }],
      labels: ['labels', { severity: 'page', alertname: 'Up', job: 'node' }],
      time: ['time', '2026-02-03T04:05:06.007008Z'],
      zoned: ['time', '1999-12-31T23:59:59+05:30'],
      never: ['time', '0001-01-01T00:00:00Z'],
      short: ['duration', '1500000'],
      long: ['duration', '-93784500000000'],
    },
  ],
};
