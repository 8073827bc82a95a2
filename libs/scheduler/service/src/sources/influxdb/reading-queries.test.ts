import { describe, expect, it } from 'vitest';
import { requireReadingFlux } from './reading-queries.ts';

const READ = 'from(bucket: "a") |> range(start: -1h)';

describe('a Flux query', () => {
  it.each([
    [`${READ} |> to(bucket: "b")`, 'to()'],
    [`copy = to\n${READ} |> copy(bucket: "b")`, 'to()'],
    [`import "universe"\n${READ} |> universe.to(bucket: "b")`, 'universe.to()'],
    [`a = /"/\n${READ} |> to(bucket: "b") //"`, 'to()'],
    [`a = "\${(() => {\n${READ} |> to(bucket: "b")\nreturn "" })()}"`, 'to()'],
    [`import "experimental"\n${READ} |> experimental.to(bucket: "b")`, 'experimental.to()'],
    [`import r "experimental"\n${READ} |> r.to(bucket: "b")`, 'r.to()'],
    [
      `import "experimental"\n${READ} |> experimental["to"](bucket: "b")`,
      'the package experimental as a value',
    ],
    [`import "influxdata/influxdb"\n${READ} |> influxdb.wideTo(bucket: "b")`, 'influxdb.wideTo()'],
    [`import "influxdata/influxdb/monitor"\n${READ} |> monitor.check()`, 'monitor.check()'],
    ['import "http"\nhttp.post(url: "http://10.0.0.1")', 'the package http'],
    [`a = 1and /"/\n${READ} |> to(bucket: "b") //"`, 'to()'],
    ['import "sql"', 'the package sql'],
    ['import "influxdata/influxdb/secrets"', 'the package influxdata/influxdb/secrets'],
    ['import // a\n"http"', 'an import'],
    ['import "\\x68ttp"', 'an import'],
  ])('is refused if it writes: %s', (query, found) => {
    expect(() => requireReadingFlux(query)).toThrow(`expected a query that only reads, found ${found}`);
  });

  it.each([
    `${READ} |> filter(fn: (r) => r.to == "import to" and r.path =~ /to/) |> toFloat() // Convert to float.`,
    `${READ} |> map(fn: (r) => ({r with _value: r.a / r.b, text: "went to \${r.host}"}))`,
    'import "experimental"\nimport d "date"\nfrom(bucket: "a") |> range(start: experimental.addDuration(d: -1h, to: now()))',
    `${READ} |> map(fn: (r) => ({r with _value: r._value / 1024.0 / float(v: 8) / 2.0})) // Convert to bits.`,
    `import "influxdata/influxdb/monitor"\n${READ} |> monitor.deadman(t: now())`,
  ])('is accepted if it only reads: %s', (query) => {
    expect(() => requireReadingFlux(query)).not.toThrow();
  });
});
