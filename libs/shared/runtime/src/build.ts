/** Version and revision of this build. Compare them when one replica behaves differently from the others. */

/** `tools/bundle.mjs` replaces this by a text. It is undefined when the sources run without bundling. */
declare const TOCSIN_REVISION: string | undefined;

export const build: { readonly version: string; readonly revision: string; readonly node: string } = {
  version: '0.1.0',
  /** The commit, with `-dirty` if there were uncommitted changes. Empty if it is unknown. */
  revision: typeof TOCSIN_REVISION === 'string' ? TOCSIN_REVISION : '',
  node: process.version,
};

/** The output of `--version`. */
export const versionTextOf = (program: string, version: string = build.version): string =>
  `${program}, version ${version} (Tocsin, revision ${build.revision === '' ? 'unknown' : build.revision}, node ${build.node})`;

export const buildMetrics = {
  info: {
    name: 'tocsin_build_info',
    help: 'Which version does each replica run? Always 1. Version and revision of this build, and the version of Node.js that runs it.',
    type: 'gauge',
    labels: ['version', 'revision', 'node'],
  },
} as const;
