/**
 * The configuration of the lint rules: allowed imports, pure layers, size limits and exemptions.
 *
 * A new directory needs a row in SERVER_LAYERS or PRODUCTS, and a new package needs one in PACKAGE_IMPORTERS. An
 * exception needs a row in EXEMPT with its reason. An unused exemption fails the test.
 */

export interface Layer {
  readonly mayImport: readonly string[];
  readonly isPure: boolean;
  readonly isDataPlane: boolean;
}

const layer = (isPure: boolean, isDataPlane: boolean, mayImport: string): Layer => ({
  mayImport: mayImport.split(' ').filter((name) => name !== ''),
  isPure,
  isDataPlane,
});

const ALL_BELOW_NODE =
  'base resp slots parsers keyspace gossip persistence replication sentinel scripting commands modules acl';
const SERVER = `${ALL_BELOW_NODE} node faults proxy server`;
const ALL_BELOW_CLI = 'system client datafiles deploy copy admin terminal redis-cli embed explore learn package';

// biome-ignore format: a table
export const SERVER_LAYERS: ReadonlyMap<string, Layer> = new Map([
  //              pure    data   may import
  ['base',        layer(true,  true,  '')],
  ['resp',        layer(true,  true,  'base')],
  ['slots',       layer(true,  true,  'base')],
  ['parsers',     layer(true,  false, 'base slots')],
  ['keyspace',    layer(true,  true,  'base resp slots')], // keys are looked up in place, in the request
  ['gossip',      layer(true,  false, 'base slots')],
  ['persistence', layer(true,  true,  'base resp slots keyspace')],
  ['replication', layer(true,  true,  'base resp keyspace persistence')],
  ['sentinel',    layer(true,  false, 'base resp parsers')],
  ['scripting',   layer(true,  true,  'base resp')],
  ['commands',    layer(true,  true,  'base resp slots keyspace gossip persistence replication scripting')],
  ['modules',     layer(true,  true,  'base resp slots parsers keyspace persistence scripting commands')],
  ['acl',         layer(true,  false, 'base resp commands')],
  ['node',        layer(true,  false, ALL_BELOW_NODE)],
  ['faults',      layer(true,  false, 'base resp commands node')],
  ['proxy',       layer(true,  false, 'base resp slots parsers')],
  ['rest',        layer(true,  false, 'base')],
  ['sim',         layer(true,  false, `${ALL_BELOW_NODE} node proxy`)],
  ['server',      layer(false, false, `${ALL_BELOW_NODE} node faults proxy rest`)],
]);

const product = (mayImport: string): Layer => layer(false, false, mayImport);

// biome-ignore format: a table
export const PRODUCTS: ReadonlyMap<string, Layer> = new Map([
  ['system',    product('base server')],
  ['client',    product('base resp slots parsers persistence server system')],
  ['datafiles', product(`${SERVER} system`)],
  ['deploy',    product(`${SERVER} system client datafiles`)],
  ['copy',      product(`${SERVER} sim system client datafiles deploy`)],
  ['admin',     product(`${SERVER} sim system client deploy copy`)],
  ['terminal',  product('base parsers node server system client deploy')],
  ['redis-cli', product('base resp slots parsers proxy server system client deploy copy admin terminal')],
  ['embed',     product(`${SERVER} system client deploy admin`)],
  ['explore',   product(`${SERVER} system deploy terminal embed`)],
  ['learn',     product(`${SERVER} sim system client deploy admin terminal`)],
  ['package',   product('base server embed explore')],
  ['cli',       product(`base slots parsers faults proxy sim server ${ALL_BELOW_CLI}`)],
]);

/** A row may name only rows above it, so that no two directories depend on each other. */
export const LAYERS: ReadonlyMap<string, Layer> = new Map([...SERVER_LAYERS, ...PRODUCTS]);

/** The pure directories inside an impure layer. */
export const PURE_PARTS = /^src\/(copy\/core|learn\/(playback|lessons|exercises))\//;

/** Directories that may import only part of what their layer allows. The first row that matches applies. */
export const RESTRICTED_IMPORTS: readonly { readonly from: string; readonly mayImport: RegExp }[] = [
  { from: 'src/copy/core/', mayImport: /^src\/(base|parsers|copy\/core)\// },
  {
    from: 'src/learn/lab/page/',
    mayImport:
      /^src\/learn\/(lab\/|lessons\/|exercises\/(catalogue|link|types)\.js$|playback\/(types|link|routing)\.js$)/,
  },
  { from: 'src/learn/lab/', mayImport: /^src\/learn\/(lab|playback|lessons|exercises)\// },
];

/** The client connection layer, which must load without a node or a keyspace. */
export const CONNECTION_LAYER = {
  files: /^src\/(node\/(connections|acl|pubsub)\/|node\/config\/config\.ts|commands\/connection-groups|server\/net\/)/,
  mustNotLoad: /^src\/(keyspace\/|node\/node$)/,
};

/** The path that may import each package. Confining a package to one place keeps it replaceable. */
export const PACKAGE_IMPORTERS: ReadonlyMap<string, string> = new Map([
  ['redis-parser', 'src/resp/reply-reader.ts'],
  ['commander', 'src/cli/command-line.ts'],
  ['cross-spawn', 'src/terminal/'],
  ['pino', 'src/server/logger.ts'],
  ['smol-toml', 'src/system/toml.ts'],
  ['re2js', 'src/server/regex-engine.ts'],
  ['porter2', 'src/modules/search/text/languages.ts'],
  ['double-metaphone', 'src/modules/search/text/phonetics.ts'],
  ['denque', 'src/'], // a simple data structure, allowed everywhere
  ['vitest', 'src/embed/public-'], // an optional peer dependency, for `sextet/vitest`
  ['vite', 'src/package/lib/vite.cts'], // an optional peer dependency, for `sextet/vite`
  ['ioredis', 'src/embed/public-'], // an optional peer dependency, for `sextet/ioredis`
  ['preact', 'src/learn/lab/page/'],
  ['preact/hooks', 'src/learn/lab/page/'],
  // These two files are downloaded when an exercise opens.
  ...['commands', 'lang-javascript', 'language', 'lint', 'state', 'view'].map(
    (name) => [`@codemirror/${name}`, 'src/learn/lab/page/exercise/code-'] as const,
  ),
  ['@lezer/highlight', 'src/learn/lab/page/exercise/code-'],
]);

/** The Node.js modules that a pure layer may import, because they have no side effects. */
export const PURE_BUILTINS = ['node:buffer'];

/** Globals that give access to the operating system, the clock, randomness or asynchronous execution. */
export const IMPURE_GLOBALS: ReadonlySet<string> = new Set(
  (
    'process console performance crypto fetch require globalThis Promise ' +
    'setTimeout setInterval setImmediate clearTimeout clearInterval clearImmediate queueMicrotask'
  ).split(' '),
);

/** Nondeterministic calls, as `object.property`. */
export const IMPURE_CALLS: ReadonlySet<string> = new Set(['Date.now', 'Math.random']);

export const LIMITS = { functionLines: 70, lineWidth: 120 };

export interface Exemption {
  readonly rule: string;
  readonly path: RegExp;
  readonly reason: string;
}

/** Table rows are not wrapped, because wrapping would destroy the columns. */
const ROWS = 'a row is one line';

const CHANGES = 'onlyAdminChangesClusters';

export const EXEMPT: readonly Exemption[] = [
  { rule: CHANGES, path: /^src\/deploy\/up\/manager\.ts$/, reason: 'forms the cluster before it has clients' },
  { rule: CHANGES, path: /^src\/learn\/course\//, reason: "plays the peers of a student's node" },
  {
    rule: CHANGES,
    path: /^src\/(embed\/cluster\.ts|embed\/sentinel\/|explore\/)/,
    reason: 'forms test clusters and injects faults',
  },
  { rule: CHANGES, path: /^src\/embed\/administration\.ts$/, reason: 'completes a removal that a node has missed' },
  {
    rule: CHANGES,
    path: /^src\/redis-cli\/cluster\/members\.ts$/,
    reason: "has redis-cli's steps for an empty node",
  },
  { rule: 'shortLines', path: /^src\/(commands|modules)\/.+\/(rows|command-rows|docs)\.ts$/, reason: ROWS },
  {
    rule: 'shortFunctions',
    path: /^src\/(commands|modules)\/.+\/docs\.ts$/,
    reason: 'a table of literals that is built on demand',
  },
  { rule: 'noTextEngines', path: /^src\/commands\/(row|docs-syntax)\.ts$/, reason: 'parses static tables at load' },
  { rule: 'noTextEngines', path: /^src\/base\/text\.ts$/, reason: 'converts settings and log lines, never commands' },
  { rule: 'noTextEngines', path: /^src\/base\/raw-text\.ts$/, reason: 'converts passwords and what tools send' },
  { rule: 'namedExports', path: /^src\/resp\/redis-parser\.d\.ts$/, reason: 'declares what the package exports' },
  { rule: 'shortLines', path: /^src\/(sentinel\/operator|node\/sentinel)\/commands\.ts$/, reason: ROWS },
  { rule: 'namedExports', path: /\/project\/vitest\.config\.mjs$/, reason: 'Vitest reads the default export' },
  { rule: 'namedExports', path: /\/mutation\/profile-runner\.mjs$/, reason: 'Vitest reads the default export' },
  { rule: 'namedExports', path: /\/mutation\/stryker/, reason: 'Stryker and Vitest read the default export' },
  { rule: 'shortLines', path: /^src\/embed\/control\/actions\.ts$/, reason: ROWS },
  { rule: 'shortLines', path: /^src\/node\/config\/table\.ts$/, reason: ROWS },
  { rule: 'shortLines', path: /^test\/mutation\/(cluster|admin|copy|proxy)-rows\.mjs$/, reason: ROWS },
  { rule: 'shortLines', path: /^test\/copy\/core\/plan\.test\.ts$/, reason: ROWS },
];
