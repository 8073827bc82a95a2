import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { outboundHttp } from '@tocsin/transport';
import { startOwnPrometheus } from './own-prometheus.ts';

const PROGRAM = `
import { outboundHttp } from '@tocsin/transport';
import { startOwnPrometheus } from ${JSON.stringify(import.meta.resolve('./own-prometheus.ts'))};
const { url } = await startOwnPrometheus('prometheus', outboundHttp());
console.log(url);
setInterval(() => undefined, 1000);
`;

describe('the Prometheus of a rule test', () => {
  it('ends and leaves no files when the command is killed', async () => {
    const child = spawn(
      process.execPath,
      [
        '--conditions=@tocsin/source',
        '--import',
        import.meta.resolve('tsx'),
        '--input-type=module',
        '--eval',
        PROGRAM,
      ],
      { stdio: ['ignore', 'pipe', 'inherit'], cwd: import.meta.dirname },
    );
    const [line] = (await once(child.stdout, 'data')) as [Buffer];
    const url = line.toString().trim();
    const isUp = (): Promise<boolean> =>
      fetch(`${url}/-/healthy`).then(
        ({ ok }) => ok,
        () => false,
      );
    expect(await isUp()).toBe(true);
    const flags = await fetch(`${url}/api/v1/status/flags`).then((answer) => answer.json());
    const folder = (flags as { data: Record<string, string> }).data['storage.tsdb.path'] ?? '';
    expect(existsSync(folder)).toBe(true);
    child.kill('SIGKILL');
    await expect.poll(isUp, { timeout: 10_000 }).toBe(false);
    await expect.poll(() => existsSync(folder), { timeout: 10_000 }).toBe(false);
  }, 60_000);

  it('is undefined if the program is not installed', async () => {
    const http = outboundHttp();
    await expect(startOwnPrometheus('no-such-prometheus', http)).resolves.toBeUndefined();
    await http.close();
  });
});
