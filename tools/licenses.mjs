// A bundle contains the code of other people's packages, but not their licence files, and scanners cannot see
// which packages it contains. The bundler therefore writes both beside it: THIRD_PARTY_LICENSES, and a list in
// the CycloneDX format.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

export const LICENSES_FILE = 'THIRD_PARTY_LICENSES';
export const SBOM_FILE = 'sbom.cdx.json';
const SEPARATOR = `${'='.repeat(30)} package ${'='.repeat(30)}\n`;

const read = (...path) => readFileSync(join(...path), 'utf8');

/** `inputs` are the paths of the bundled files. Throws if one of their packages has no licence text. */
export function writeLicenses(outdir, name, inputs) {
  const folders = inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []);
  const packages = [...new Set(folders.map((folder) => resolve(folder)))].map(readPackage);
  const missing = packages.filter(({ text }) => text === '').map((each) => `${each.name} ${each.version}`);
  if (missing.length > 0)
    throw new Error(
      `Cannot bundle ${missing.join(', ')}: expected a licence text in a LICENSE file or in the README`,
    );
  const sections = packages.map((each) => `${each.name} ${each.version}\n\n${each.text}\n\n`);
  write(outdir, name, sections, packages.map(componentOf));
}

/** Combines the files of several bundles. */
export function mergeLicenses(outdir, name, bundles) {
  const sections = bundles.flatMap((bundle) => read(bundle, LICENSES_FILE).split(SEPARATOR).slice(1));
  const components = bundles.flatMap((bundle) => JSON.parse(read(bundle, SBOM_FILE)).components);
  write(outdir, name, sections, components);
}

function write(outdir, name, sections, components) {
  const head = `${name} contains the following packages.\n\n`;
  writeFileSync(join(outdir, LICENSES_FILE), [head, ...new Set(sections.toSorted())].join(SEPARATOR));
  const { version } = JSON.parse(read(import.meta.dirname, '../package.json'));
  const byUrl = new Map(components.map((each) => [each.purl, each]));
  const sbom = {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: { type: 'application', name, version } },
    components: [...byUrl.keys()].sort().map((url) => byUrl.get(url)),
  };
  writeFileSync(join(outdir, SBOM_FILE), `${JSON.stringify(sbom, undefined, 2)}\n`);
}

function readPackage(folder) {
  const { name, version, license } = JSON.parse(read(folder, 'package.json'));
  const files = readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isFile());
  const textOf = (pattern) =>
    files
      .filter((file) => pattern.test(file.name))
      .map((file) => read(folder, file.name).trim())
      .join('\n\n');
  const terms =
    textOf(/^(?:(?:mit-|un)?licen[cs]e|copying)/i) ||
    licenseInReadme(textOf(/^readme/i)) ||
    licenseInSources(folder, name) ||
    dedicationOf(license);
  return { name, version, license, text: terms && `${terms}\n\n${textOf(/^notice/i)}`.trim() };
}

/** @bufbuild/protobuf has its two licences only on top of its source files. */
const licenseInSources = (folder, name) =>
  (name === '@bufbuild/protobuf' ? ['index.js', 'wire/varint.js'] : [])
    .map((file) => /^(?:\/\/.*\n)+/.exec(read(folder, 'dist/esm', file))[0].replaceAll(/^\/\/ ?/gm, ''))
    .join('\n');

/** A package in the public domain has no terms that must accompany it. */
const dedicationOf = (license) =>
  license === 'Unlicense'
    ? 'Its authors have dedicated this package to the public domain (The Unlicense).'
    : '';

/** The name of a licence alone is not its text. */
function licenseInReadme(readme) {
  const [, section = ''] = /^#* *licen[cs]e\s*$(.*)/ims.exec(readme) ?? [];
  return /permission|redistribution/i.test(section) ? section.trim() : '';
}

const componentOf = ({ name, version, license }) => ({
  type: 'library',
  name,
  version,
  purl: `pkg:npm/${name.replace('@', '%40')}@${version}`,
  licenses: typeof license === 'string' ? [{ expression: license }] : [],
});
