import { basename, join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

const setupFiles = [join(import.meta.dirname, 'tools/same-examples.ts')];
/** Adapters may leave real timers behind, and the simulator forbids them, so these get processes of their own. */
const separate = ['runtime', 'simulation', 'storage', 'transport'];
/** All other packages share one project, so that each source file is compiled and loaded once. */
const units = [
  {
    name: 'unit',
    include: ['{apps,libs}/*/src/**/*.test.ts'],
    exclude: separate.map((name) => `libs/${name}/**`),
  },
  ...separate.map((name) => ({ name, include: [`libs/${name}/src/**/*.test.ts`] })),
];
/** End-to-end tests of one small cluster each, which wait most of the time and judge nothing by the clock. */
const patient = [
  'clients',
  'check-high-availability',
  'database',
  'deleted-silence',
  'demo',
  'deploy',
  'doctor',
  'doctor-repairs',
  'emptied-database',
  'mixed-cluster',
  'mixin',
  'move-from-alertmanager',
  'move-from-grafana',
  'recipes',
  'redis',
  'tenants',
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
  'docs-site',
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
/** These run alone, because they need all cores or expect that no replica stalls. */
const demanding = ['install', 'manual', 'partition', 'scale', 'why'].map((name) => `${name}.test.ts`);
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
  {
    dir: 'e2e',
    name: 'e2e-demanding',
    include: demanding,
    fileParallelism: false,
    sequence: { groupOrder: 2 },
  },
  // The others break clusters and count notifications. They need one core, and `npm test` gives the rest to unit tests.
  {
    dir: 'e2e',
    name: 'e2e-faults',
    exclude: [...patient, ...calm, ...demanding],
    env: { TEST_PORT_RANGE: '0' },
    fileParallelism: false,
    sequence: { groupOrder: 3 },
  },
];

/** Those that wait begin first: at the end nothing would be left to do meanwhile. */
class PatientFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isPatient = ({ moduleId }: TestSpecification): boolean => patient.includes(basename(moduleId));
    return (await super.sort(files)).sort((a, b) => Number(isPatient(b)) - Number(isPatient(a)));
  }
}

// `npx vitest run` tests everything; `npx vitest run libs/model` tests one folder or file.
export default defineConfig({
  ssr: { resolve: { conditions: ['@tocsin/source', 'node', 'default'] } },
  test: {
    sequence: { sequencer: PatientFirst },
    projects: [
      ...units.map((files) => ({
        extends: true as const,
        test: { environment: 'node', setupFiles, testTimeout: 60_000, isolate: false, ...files },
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
