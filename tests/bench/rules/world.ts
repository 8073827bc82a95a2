/** What the evaluators of the bench have around them: series, rules over them, and an alertmanager. */
import { createServer, type IncomingMessage, type Server } from 'node:http';
import { HOST, freePort, type Stage } from '../../e2e/support/processes.ts';

/** Series of `bench_series`. */
export const SERIES = 200;

/** Returns `host:port`. */
export async function serve(stage: Stage, answer: Parameters<typeof createServer>[1]): Promise<string> {
  const port = await freePort();
  const server: Server = createServer(answer);
  server.keepAliveTimeout = 60_000;
  await new Promise<void>((resolve) => server.listen(port, HOST, resolve));
  stage.onEnd(() => {
    server.closeAllConnections();
    server.close();
  });
  return `${HOST}:${port}`;
}

interface Page {
  /** host:port, to scrape. */
  readonly address: string;
  /** `bench_switch` is 1 from now on. */
  switchOn(): void;
}

export async function startPage(stage: Stage): Promise<Page> {
  let isOn = false;
  const series = Array.from({ length: SERIES }, (_, index) => `bench_series{n="${index}"} 1\n`).join('');
  const address = await serve(stage, (_, response) => {
    response.setHeader('Content-Type', 'text/plain; version=0.0.4');
    response.end(`bench_switch ${isOn ? 1 : 0}\n${series}`);
  });
  return { address, switchOn: () => void (isOn = true) };
}

interface Posted {
  readonly labels: Readonly<Record<string, string>>;
  readonly startsAt: string;
}

interface Sink {
  /** host:port of an Alertmanager with API v2. */
  readonly address: string;
  /** From the evaluation time at which an alert fired to its first arrival, in milliseconds, ascending. */
  latencies(): readonly number[];
}

/** Takes alerts as an Alertmanager does. */
export async function startSink(stage: Stage): Promise<Sink> {
  const latencies = new Map<string, number>();
  const take = (alerts: readonly Posted[]): void => {
    for (const { labels, startsAt } of alerts) {
      const key = JSON.stringify([labels['alertname'], labels['n']]);
      if (!latencies.has(key)) latencies.set(key, Date.now() - Date.parse(startsAt));
    }
  };
  const address = await serve(stage, (request, response) => {
    void textOf(request).then((text) => {
      take(JSON.parse(text) as Posted[]);
      response.end();
    });
  });
  return { address, latencies: () => [...latencies.values()].toSorted((a, b) => a - b) };
}

export async function textOf(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks).toString();
}

/** As a rule file. `expr`: by the number of the rule; all are different, so that nobody can ask once for all. */
export function ruleFile(
  groups: number,
  rulesPerGroup: number,
  interval: string,
  expr: (number: number) => string,
): string {
  const rule = (number: number): string => `  - alert: Rule${number}
    expr: ${expr(number)}
    labels: {severity: page, team: team-${number % 20}}
    annotations: {summary: "{{ $labels.instance }} is at {{ $value }}"}
`;
  const group = (index: number): string => {
    const rules = Array.from({ length: rulesPerGroup }, (_, each) => rule(index * rulesPerGroup + each));
    return `- name: group${index}\n  interval: ${interval}\n  rules:\n${rules.join('')}`;
  };
  return `groups:\n${Array.from({ length: groups }, (_, index) => group(index)).join('')}`;
}
