/** Exports that no other file imports: whoever changes one of them searches the repository for nothing. */
import { dirname, join } from 'node:path';
import ts from 'typescript';
import { isCode, lineOf, treeOf } from './house.ts';
import type { Finding, House, SourceFile } from './house.ts';

/** `npm run gen`, the conformance tests and configured programs load these by path. */
const loadedByPath =
  /^tests\/conformance\/src\/sets\/|(?:\/settings\.ts settings|\/checks\.ts checks|[mM]etrics)$|\.(?:config|d)\.ts /;

interface DeadExport {
  readonly path: string;
  readonly name: string;
  readonly node: ts.Node;
}

export const deadExportFindings = (house: House): readonly Finding[] =>
  deadExports(house).map(({ path, name, node }) => ({
    where: `${path}:${lineOf(node.getSourceFile(), node)}`,
    what: `exports ${name}, which no other file imports`,
  }));

/** Follows each imported name through `export … from` to the file that declares it. */
function deadExports(house: House): readonly DeadExport[] {
  const modules = new Map(
    house.files.filter(({ path }) => /\.(?:tsx?|mjs)$/.test(path)).map((file) => [file.path, moduleOf(file)]),
  );
  const entries = new Map(
    house.packages.flatMap(({ exports }) => exports.map(({ specifier, path }) => [specifier, path] as const)),
  );
  const used = new Set<ts.Node>();
  const resolve = (from: string, specifier: string): string | undefined =>
    specifier.startsWith('.') ? join(dirname(from), specifier) : entries.get(specifier);

  const use = (path: string | undefined, name: string): boolean => {
    const module = path === undefined ? undefined : modules.get(path);
    if (path === undefined || module === undefined) return false;
    const own = module.exports.get(name);
    if (own !== undefined) {
      if (used.has(own.node)) return true;
      used.add(own.node);
      if (own.from !== undefined) use(resolve(path, own.from.specifier), own.from.name);
      return true;
    }
    return module.stars.some((specifier) => use(resolve(path, specifier), name));
  };
  const useAll = (path: string | undefined): void => {
    const module = path === undefined ? undefined : modules.get(path);
    if (path === undefined || module === undefined) return;
    for (const name of module.exports.keys()) use(path, name);
    for (const specifier of module.stars) useAll(resolve(path, specifier));
  };

  for (const [path, { imports }] of modules)
    for (const { specifier, name } of imports)
      if (name === '*') useAll(resolve(path, specifier));
      else use(resolve(path, specifier), name);

  return [...modules]
    .filter(([path]) => isCode(path) && /\.tsx?$/.test(path))
    .flatMap(([path, { exports }]) =>
      [...exports]
        .filter(([, { node }]) => !used.has(node))
        .map(([name, { node }]) => ({ path, name, node })),
    )
    .filter(({ path, name }) => !loadedByPath.test(`${path} ${name}`));
}

interface Imported {
  readonly specifier: string;
  /** `*` stands for all. */
  readonly name: string;
}

interface Module {
  readonly exports: ReadonlyMap<string, { readonly node: ts.Node; readonly from?: Imported }>;
  /** What `export * from` names. */
  readonly stars: readonly string[];
  readonly imports: readonly Imported[];
}

function moduleOf(file: SourceFile): Module {
  const exports = new Map<string, { readonly node: ts.Node; readonly from?: Imported }>();
  const stars: string[] = [];
  const imports: Imported[] = [];
  const tree = treeOf(file);
  for (const statement of tree.statements) {
    if (ts.isExportDeclaration(statement)) {
      const specifier = textOf(statement.moduleSpecifier);
      const clause = statement.exportClause;
      if (clause === undefined) stars.push(specifier);
      else if (ts.isNamespaceExport(clause)) imports.push({ specifier, name: '*' });
      else
        for (const node of clause.elements) {
          const from = { specifier, name: (node.propertyName ?? node.name).text };
          exports.set(node.name.text, specifier === '' ? { node } : { node, from });
        }
    } else if (isExported(statement))
      for (const node of declared(statement)) exports.set(node.text, { node: statement });
  }
  const visit = (node: ts.Node): void => {
    if (ts.isImportDeclaration(node)) imports.push(...importedBy(node));
    else if (ts.isImportTypeNode(node) && ts.isLiteralTypeNode(node.argument))
      imports.push({
        specifier: textOf(node.argument.literal),
        name: node.qualifier === undefined ? '*' : (node.qualifier.getText().split('.')[0] ?? '*'),
      });
    else if (ts.isCallExpression(node) && node.expression.kind === ts.SyntaxKind.ImportKeyword)
      imports.push(...takenFrom(node).map((name) => ({ specifier: textOf(node.arguments[0]), name })));
    ts.forEachChild(node, visit);
  };
  visit(tree);
  return { exports, stars, imports };
}

const textOf = (node: ts.Node | undefined): string =>
  node !== undefined && ts.isStringLiteralLike(node) ? node.text : '';

const isExported = (node: ts.Statement): boolean =>
  ts.canHaveModifiers(node) &&
  ts.getModifiers(node)?.some(({ kind }) => kind === ts.SyntaxKind.ExportKeyword) === true;

function declared(node: ts.Statement): readonly ts.Identifier[] {
  if (ts.isVariableStatement(node))
    return node.declarationList.declarations.map(({ name }) => name).filter(ts.isIdentifier);
  const { name } = node as ts.DeclarationStatement;
  return name !== undefined && ts.isIdentifier(name) ? [name] : [];
}

function importedBy({ importClause, moduleSpecifier }: ts.ImportDeclaration): readonly Imported[] {
  const specifier = textOf(moduleSpecifier);
  const bindings = importClause?.namedBindings;
  if (bindings === undefined) return [];
  if (ts.isNamespaceImport(bindings)) return [{ specifier, name: '*' }];
  return bindings.elements.map(({ name, propertyName }) => ({
    specifier,
    name: (propertyName ?? name).text,
  }));
}

/** The names in `(await import(…)).name` and `const { name } = await import(…)`; otherwise all. */
function takenFrom(call: ts.Node): readonly string[] {
  let { parent } = call;
  while (ts.isAwaitExpression(parent) || ts.isParenthesizedExpression(parent)) ({ parent } = parent);
  if (ts.isPropertyAccessExpression(parent) && parent.name.text !== 'then') return [parent.name.text];
  if (ts.isVariableDeclaration(parent) && ts.isObjectBindingPattern(parent.name))
    return parent.name.elements.map(({ name, propertyName }) => (propertyName ?? name).getText());
  return ['*'];
}
