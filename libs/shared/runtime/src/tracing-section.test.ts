import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { spans } from '@tocsin/kernel';
import { captureLogger } from '@tocsin/kernel/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { configuredTracing, type ConfiguredTracing } from './configured-tracing.ts';
import { tracingTarget } from './tracing-section.ts';

const dir = mkdtempSync(join(tmpdir(), 'tocsin-tracing-'));
afterAll(() => rmSync(dir, { recursive: true }));

describe('a tracing section', () => {
  it.each([
    [{ endpoint: 'otel:4317' }, 'https://otel:4317'],
    [{ endpoint: 'otel:4317', insecure: true }, 'http://otel:4317'],
    [{ client_type: 'http', endpoint: 'otel:4318', insecure: true }, 'http://otel:4318/v1/traces'],
    [{ client_type: 'http', endpoint: 'https://otel/other/path' }, 'https://otel/other/path'],
  ])('%j is sent to %s', async (section, url) => {
    expect((await tracingTarget(section)).url).toBe(url);
  });

  it('samples no traces by default, and joins the values of a header', async () => {
    const headers = { 'X-Scope': { values: ['a', 'b'], secrets: ['c'] } };
    expect(
      await tracingTarget({ endpoint: 'x:1', headers, compression: 'gzip', timeout: '2s' }),
    ).toMatchObject({
      client: 'grpc',
      fraction: 0,
      headers: { 'X-Scope': 'a, b, c' },
      isCompressed: true,
      timeoutMs: 2_000,
      tls: {},
    });
  });

  it('reads the trusted authority from a file, or names the file that cannot be read', async () => {
    const ca = join(dir, 'ca.pem');
    writeFileSync(ca, 'PEM');
    const tls_config = { ca_file: ca, server_name: 'collector', min_version: 'TLS12' };
    expect((await tracingTarget({ endpoint: 'x:1', tls_config })).tls).toEqual({
      caPem: 'PEM',
      serverName: 'collector',
      minVersion: 'TLSv1.2',
    });
    const missing = join(dir, 'none.pem');
    await expect(tracingTarget({ endpoint: 'x:1', tls_config: { ca_file: missing } })).rejects.toMatchObject({
      code: 'not-found',
      message: expect.stringContaining(missing) as string,
    });
  });
});

describe('tracing with a configuration', () => {
  const start = (): Promise<ConfiguredTracing> =>
    configuredTracing({
      service: 's',
      sectionService: 'alertmanager',
      version: '1',
      instance: 'i',
      env: {},
      logger: captureLogger(),
      flushTimeoutMs: 100,
      grpcOptions: () => Promise.resolve({ credentials: undefined, metadata: undefined }),
    });
  const section = { client_type: 'http', endpoint: '127.0.0.1:9', insecure: true, sampling_fraction: 1 };

  it('is only on while there is a tracing section', async () => {
    const tracing = await start();
    expect(tracing.tracer.isOn).toBe(false);
    const swap = await tracing.prepare(section);
    expect(tracing.tracer.isOn).toBe(false);
    swap();
    expect(tracing.tracer.isOn).toBe(true);
    expect(tracing.tracer.start(spans.flush).traceparent).toMatch(/^00-[0-9a-f]{32}-[0-9a-f]{16}-01$/);
    (await tracing.prepare(undefined))();
    expect(tracing.tracer.isOn).toBe(false);
    await tracing.shutdown();
  });

  it('does not change when the next section is invalid', async () => {
    const tracing = await start();
    (await tracing.prepare(section))();
    const bad = { endpoint: 'x:1', tls_config: { ca_file: join(dir, 'none.pem') } };
    await expect(tracing.prepare(bad)).rejects.toMatchObject({ code: 'not-found' });
    expect(tracing.tracer.isOn).toBe(true);
    await tracing.shutdown();
  });
});
