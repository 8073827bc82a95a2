/** `tocsin replay` of a week with 20,000 episodes, with two configurations. */
import { seededRandom } from '@tocsin/kernel';
import type { Stage } from '../e2e/support/processes.ts';
import type { RowOf } from './bench-stage.ts';

const ALERTS = 2_000;
const EPISODES_EACH = 10;
const RULES = 20;
const TEAMS = Array.from({ length: 10 }, (_, index) => `t${index}`);
const HOUR_MS = 3_600_000;
const WEEK_MS = 7 * 24 * HOUR_MS;
const MONDAY = Date.UTC(2026, 10, 2);
const EXIT_WITH_DIFFERENCES = 3;

/** The process has ended before /proc could be read, so it reports its usage itself. */
const REPORT_USAGE =
  "data:text/javascript,process.on('exit',()=>console.error('usage',JSON.stringify(process.resourceUsage())))";

/** Most episodes last a few minutes, and some several hours. */
function week(): string {
  const random = seededRandom(1);
  const lines: string[] = [];
  for (let alert = 0; alert < ALERTS; alert++) {
    const rule = alert % RULES;
    const labels = {
      alertname: `Rule${rule}`,
      severity: rule % 5 === 0 ? 'critical' : 'warning',
      team: TEAMS[rule % TEAMS.length],
      instance: `host-${Math.floor(alert / RULES)}`,
      job: 'node',
      cluster: `c${alert % 3}`,
    };
    const annotations = { summary: `Something is wrong with ${labels.instance}` };
    for (let episode = 0; episode < EPISODES_EACH; episode++) {
      const start = MONDAY + ((episode + random.float() / 2) * WEEK_MS) / EPISODES_EACH;
      const kind = random.float();
      const lengthMs =
        kind < 0.6 ? 60_000 * (1 + 10 * random.float()) : random.float() * (kind < 0.92 ? 1 : 8) * HOUR_MS;
      lines.push(
        JSON.stringify({
          labels,
          annotations,
          startsAt: new Date(start),
          endsAt: new Date(start + lengthMs),
        }),
      );
    }
  }
  return lines.join('\n');
}

const configuration = (groupWait: string): string => `route:
  receiver: t0
  group_by: [alertname]
  group_wait: ${groupWait}
  routes:
  - {matchers: [severity=critical], receiver: pager, continue: true}
${TEAMS.map((team) => `  - {matchers: [team=${team}], receiver: ${team}}`).join('\n')}
inhibit_rules:
- {source_matchers: [severity=critical], target_matchers: [severity=warning], equal: [instance, team]}
receivers:
- {name: pager, pagerduty_configs: [{routing_key: key}]}
${TEAMS.map((team) => `- {name: ${team}, slack_configs: [{api_url: 'https://chat.example/', channel: '#${team}'}]}`).join('\n')}
`;

export async function benchReplay(stage: Stage, row: RowOf): Promise<void> {
  const { code, output } = await stage.call(process.execPath, [
    `--import=${REPORT_USAGE}`,
    stage.script('cli'),
    'replay',
    stage.file('replay-new.yml', configuration('1m')),
    `--against=${stage.file('replay-old.yml', configuration('30s'))}`,
    `--episodes=${stage.file('week.jsonl', week())}`,
  ]);
  const [, usage] = /^usage (.*)/m.exec(output) ?? [];
  if (code !== EXIT_WITH_DIFFERENCES || usage === undefined)
    throw new Error(`expected a replay with differences, found exit code ${code}:\n${output}`);
  const { maxRSS, systemCPUTime, userCPUTime } = JSON.parse(usage) as NodeJS.ResourceUsage;
  const what = `replay of a week with ${ALERTS * EPISODES_EACH} episodes`;
  row(what, 's of CPU', false, 15).values.set('tocsin', (userCPUTime + systemCPUTime) / 1e6);
  row(`${what}, peak memory`, 'MiB', false, 500).values.set('tocsin', maxRSS / 1024);
}
