import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

const setupFiles = [join(import.meta.dirname, 'tools/same-examples.ts')];
const packages = ['apps', 'libs'].flatMap((dir) =>
  readdirSync(dir).map((name) => ({ dir: `${dir}/${name}`, name: dir === 'apps' ? `${name}-app` : name })),
);
/** End-to-end tests of one small cluster each, which wait most of the time and judge nothing by the clock. */
const patient = [
  'database',
  'deleted-silence',
  'demo',
  'deploy',
  'doctor',
  'emptied-database',
  'install',
  'mixed-cluster',
  'mixin',
  'redis',
  'tenants',
  'why',
  'without-database',
].map((name) => `${name}.test.ts`);
/** Those that look at answers, not at who notifies when. */
const calm = [
  'acks',
  'addresses',
  'access',
  'amtool',
  'api-parity',
  'bad-input',
  'broken-template',
  'console',
  'console-service',
  'console-silences',
  'console-delivery',
  'contact-points',
  'event-recorder',
  'foreign-alertmanager',
  'handover',
  'mail-and-mqtt',
  'page',
  'rule-apis',
  'same-requests',
  'secret-files',
  'sign-in',
  'tocsin-and-amtool',
  'tocsin-credentials',
  'tracing',
  'tracing-section',
  'watch',
  'web-config',
].map((name) => `${name}.test.ts`);
const extra = [
  { dir: 'tools', name: 'tools', setupFiles },
  // While one waits, others use the cores.
  {
    dir: 'e2e',
    name: 'e2e-calm',
    include: [...patient, ...calm],
    maxWorkers: 4,
    sequence: { groupOrder: 1 },
  },
  // Faults in up to four clusters at once, told by who notifies when: one file at a time.
  {
    dir: 'e2e',
    name: 'e2e',
    exclude: [...patient, ...calm],
    fileParallelism: false,
    sequence: { groupOrder: 2 },
  },
].filter(({ dir }) => existsSync(dir));

/** Those that wait begin first: at the end nothing would be left to do meanwhile. */
class PatientFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isPatient = ({ moduleId }: TestSpecification): boolean => patient.includes(basename(moduleId));
    return (await super.sort(files)).sort((a, b) => Number(isPatient(b)) - Number(isPatient(a)));
  }
}

// `npx vitest run` tests everything in one process; `--project NAME` one package of it.
export default defineConfig({
  ssr: { resolve: { conditions: ['@tocsin/source', 'node', 'default'] } },
  test: {
    // Vitest leaves one core free, which on two cores is half of them.
    maxWorkers: '100%',
    sequence: { sequencer: PatientFirst },
    projects: [
      ...packages.map(({ dir, name }) => ({
        extends: true as const,
        root: dir,
        // Files of a package share what they import: else that is half of the time.
        test: {
          name,
          environment: 'node',
          include: ['src/**/*.test.ts'],
          setupFiles,
          testTimeout: 30_000,
          isolate: false,
        },
      })),
      ...extra.map(({ dir, ...test }) => ({
        extends: true as const,
        root: dir,
        test: {
          environment: 'node',
          include: ['**/*.test.ts'],
          testTimeout: 300_000,
          hookTimeout: 180_000,
          ...test,
        },
      })),
    ],
  },
});
