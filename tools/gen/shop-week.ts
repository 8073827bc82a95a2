/** Invents a week of alerts of the demo's shop, for people who want to try `tocsin replay` and `tocsin noise`. */
import { writeFileSync } from 'node:fs';
import { seededRandom } from '@tocsin/kernel';

const MONDAY = Date.UTC(2026, 10, 2);
const HOUR = 60;
const DAY = 24 * HOUR;
const WEEK = 7 * DAY;
const DAYS = [0, 1, 2, 3, 4, 5, 6];

type Labels = Readonly<Record<string, string>>;

const random = seededRandom('shop week');
const between = (least: number, most: number): number => least + random.below(most - least + 1);
const episodes: { readonly start: number; readonly line: string }[] = [];

/** Times are in minutes since Monday, 00:00 UTC. The result is the end. */
function fire(labels: Labels, summary: string, start: number, minutes: number): number {
  const timeOf = (minute: number): string =>
    new Date(MONDAY + minute * 60_000).toISOString().replace('.000', '');
  const end = start + minutes;
  const times = { startsAt: timeOf(start), ...(end < WEEK ? { endsAt: timeOf(end) } : {}) };
  episodes.push({ start, line: JSON.stringify({ labels, annotations: { summary }, ...times }) });
  return end;
}

function alert(alertname: string, severity: string, service: string, team: string): Labels {
  const isDependent = team === 'shop' && service !== 'payments';
  return {
    alertname,
    severity,
    cluster: 'eu-1',
    service,
    team,
    ...(isDependent ? { depends_on: 'orders-db' } : {}),
  };
}

function errors(service: string, team: string, instance: number, start: number, minutes: number): void {
  const labels = { ...alert('HighErrorRate', 'critical', service, team), instance: `${service}-${instance}` };
  fire(labels, `${service} answers ${between(11, 40)}% of requests with an error`, start, minutes);
}

const slow = alert('SlowResponses', 'warning', 'checkout', 'shop');
const queue = alert('OrdersPileUp', 'warning', 'orders', 'shop');
const declined = alert('PaymentsDeclined', 'critical', 'payments', 'shop');

// Nobody hurries to fix these.
fire(
  alert('DiskFillingUp', 'warning', 'image-store', 'platform'),
  'The disk of image-store is 91% full',
  0,
  WEEK,
);
fire(
  alert('CertificateExpiresSoon', 'warning', 'gateway', 'network'),
  'The certificate expires in 13 days',
  DAY + 6 * HOUR,
  2 * DAY + 4 * HOUR,
);
fire(
  alert('BackupMissing', 'warning', 'crm-db', 'platform'),
  'No backup of crm-db for 2 days',
  5 * DAY + 4 * HOUR,
  29 * HOUR,
);

for (const day of DAYS) {
  // The checkout flaps around its threshold while people shop in the evening.
  let at = day * DAY + 18 * HOUR + between(0, 40);
  for (let flaps = between(4, 9); flaps > 0; flaps--)
    at = fire(slow, `checkout takes 2.${between(1, 9)} seconds to answer`, at, between(2, 8)) + between(5, 9);
  // The search index is rebuilt every night. That pages somebody, and ends before they are awake.
  at = day * DAY + 2 * HOUR + between(25, 40);
  fire(
    alert('HighMemoryUsage', 'warning', 'search-api', 'search'),
    `search-api uses ${between(91, 97)}% of its memory`,
    at,
    between(15, 35),
  );
  if (random.float() < 0.8) errors('search-api', 'search', between(1, 12), at + between(3, 8), between(2, 4));
  // Deployments on working days cause a few errors.
  if (day < 5)
    errors(
      day % 2 === 0 ? 'cart' : 'billing',
      'shop',
      between(1, 12),
      day * DAY + between(10 * HOUR, 16 * HOUR),
      between(2, 9),
    );
}

// The payment provider fails on Tuesday afternoon and on Saturday night.
fire(declined, '34% of payments are declined', DAY + 14 * HOUR + 12, 47);
fire(declined, '61% of payments are declined', 5 * DAY + 23 * HOUR + 41, 18);
fire(queue, '620 orders wait in the queue', 4 * DAY + 12 * HOUR + 5, 26);

// The storm: the database fails on Thursday at 03:12, and every web server follows.
const storm = 3 * DAY + 3 * HOUR + 12;
fire(
  alert('PostgresPrimaryDown', 'critical', 'orders-db', 'platform'),
  'The primary of orders-db does not answer',
  storm,
  38,
);
const teams = {
  cart: 'shop',
  checkout: 'shop',
  orders: 'shop',
  billing: 'shop',
  'search-api': 'search',
  gateway: 'network',
};
for (const [service, team] of Object.entries(teams))
  for (let instance = 1; instance <= 12; instance++)
    errors(service, team, instance, storm + between(1, 3), between(33, 35));
fire(slow, 'checkout takes 9 seconds to answer', storm + 1, 37);
fire(queue, '1400 orders wait in the queue', storm + 4, 55);

writeFileSync(
  new URL('../../examples/shop/week.jsonl', import.meta.url),
  episodes
    .toSorted((a, b) => a.start - b.start)
    .map(({ line }) => `${line}\n`)
    .join(''),
);
