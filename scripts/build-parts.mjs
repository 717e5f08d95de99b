/**
 * Splits a bundle into a core and parts. A part is compiled and evaluated when it is first used.
 *
 * `PARTS` lists the files through which each part is entered. A use of their functions and classes from any other file
 * becomes `(name ??= bundleLoader.load("part").name)`. A part also takes every declaration that only it can reach, and
 * the rest is the core. A misplaced import can make the core larger, but cannot duplicate a class or a variable.
 *
 * The split follows bundling, so constants are already inlined. A part copies what it needs from the core into
 * variables that are never assigned again, which V8 treats as constants too.
 *
 * A table that holds an entry function, such as a command's row, gets a wrapper. Do not list a file whose functions are
 * hot or are compared by identity.
 */
import { unitsOf } from './bundle-graph.mjs';

/** Prefixes of `path#name`, where the path starts below `src/`. The last row that matches applies. */
// biome-ignore format: a table
const PARTS = {
  program:            ['server/main.ts'],
  blackhole:          ['server/faults/blackhole.ts'],
  'cluster-check':    ['embed/check/'],
  embedded:           ['embed/in-process/', 'embed/server.ts', 'embed/options.ts', 'embed/in-memory.ts'],
  'embedded-cluster': ['embed/in-process/cluster.ts', 'embed/cluster'],
  'cluster-changes':  ['embed/administration.ts'],
  comparison:         ['admin/conflicts.ts#haveSameContent'],
  control:            ['embed/control/'],
  explore:            ['explore/'],
  cluster:            ['node/cluster/', 'node/durable/', 'commands/cluster/'],
  sentinel:           ['server/sentinel/main.ts#startSentinel', 'embed/sentinel/', 'faults/disturbed-sentinel.ts'],
  proxy:              ['embed/proxy.ts'],
  lua:                ['node/scripting/engine.ts#makeEngine', 'node/scripting/debug-session.ts',
                       'node/scripting/script-api.ts', 'scripting/registration.ts', 'server/lua-module.ts'],
  tls:                ['server/tls/credentials.ts', 'server/tls/authorities.ts', 'embed/certificates.ts'],
  http:               ['server/rest/rest-port.ts#createRestServer', 'server/rest/bodies.ts', 'server/metrics/http.ts',
                       'server/metrics/metrics-port.ts#pagesOf'],
  loading:            ['node/persistence/rdb-load.ts', 'node/persistence/aof/aof-load.ts',
                       'node/replication/sync-loader.ts'],
  administration:     ['commands/server/debug/', 'commands/server/lolwut.ts', 'commands/server/hotkeys.ts',
                       'commands/server/latency.ts', 'commands/acl/', 'node/config/rewrite.ts',
                       'node/diagnosis/latency-doctor.ts'],
  'newer-commands':   ['node/diagnosis/newer-commands.ts', 'commands/docs-syntax.ts'],
  services:           ['base/services/table.ts', 'base/services/rule.ts', 'node/service/'],
  'json-log':         ['server/logger.ts#jsonLogger'],
  replies:            ['resp/reply-reader.ts#ReplyReader'],
};

/** `engine` has the subcommands that contain a node or its data structures, because they share most of their code. */
// biome-ignore format: a table
export const CLI_PARTS = {
  engine: ['cli/sim/sim.ts#runSim', 'cli/sim/worker.ts#serveSeeds', 'cli/learn/lab.ts#runLab',
           'cli/learn/exercise.ts#runExercise', 'learn/homework/worker.ts#serveGrading',
           'cli/datafiles/rdb.ts#runRdb', 'cli/datafiles/check-rdb.ts#runCheckRdb',
           'cli/datafiles/check-aof.ts#AofChecker',
           'cli/copy/copy.ts#runCopy', 'cli/copy/compare.ts#runCompare', 'copy/backup.ts#backUp',
           'copy/copy.ts#restore', 'server/proxy/main.ts#runProxy', 'embed/dev/server.ts#serveDirectory',
           'embed/subprocess/start.ts#subprocessStarters', 'embed/check/accept-rule.ts#checkCommand',
           'datafiles/rdb-file.ts#RdbFile', 'cli/learn/run-stages.ts#runStages',
           'redis-cli/cluster/import.ts#runImport', 'redis-cli/cluster/backup.ts#backup',
           'admin/conflicts.ts#haveSameContent', 'node/config/command-names.ts#isCommandName',
           'embed/directive-check.ts#refusedDirective', 'cli/deployment/seed.ts#loadWithMeter',
           'admin/users.ts#comparisonFor', 'node/config/directive-names.ts#directiveNames'],
  race:   ['cli/race/race.ts#runRace'],
  services: ['base/services/table.ts'],
  'whole-deployment': ['redis-cli/whole/deployment-client.ts#openDeployment'],
};

/** Node's modules that are slow to load and that a plain start does not need. */
const LAZY_BUILTINS = /^node:(child_process|crypto|dns|dns\/promises|module|readline|stream\/\w+|tls|tty)$/;

const CORE = 'core';

const matches = ({ file, names }, prefix) => `${file}#${names}`.startsWith(`src/${prefix}`);

function entryPartOf(unit, entries) {
  if (/^src\/commands\/(.+\/)?docs\.ts$/.test(unit.file)) return 'docs';
  if (unit.file.endsWith('/rows.ts')) return undefined; // the command table needs all rows
  return Object.keys(entries).findLast((part) => entries[part].some((prefix) => matches(unit, prefix)));
}

/** Returns the statements of the core and of each part, by name. They end by returning what the others need. */
export function splitIntoParts(code, entries = PARTS) {
  const units = unitsOf(code);
  for (const prefix of Object.values(entries).flat())
    if (!units.some((unit) => matches(unit, prefix))) throw new Error(`PARTS: no code in src/${prefix}`);
  for (const unit of units) unit.entryOf = entryPartOf(unit, entries);
  assignParts(units);
  const parts = groupBy(units, (unit) => unit.part);
  const crossing = units.flatMap(({ references, part }) => references.filter(({ target }) => target.part !== part));
  const exported = groupBy(crossing, ({ target }) => target.part);
  return new Map([...parts].map(([name, members]) => [name, printPart(code, members, exported.get(name) ?? [])]));
}

function canBeLazy(unit, { target, isDeferred, isCalled }) {
  if (target.entryOf === undefined || target.entryOf === unit.entryOf) return false;
  return target.kind === 'function' ? isDeferred || !isCalled : target.kind === 'class' && isDeferred;
}

/** Sets `part` of each unit. */
function assignParts(units) {
  const needs = dependenciesOf(units);
  const claim = (root, part) => {
    const pending = [[root, part]];
    for (const [unit, by] of pending) {
      if (unit.part === by || unit.part === CORE) continue;
      unit.part = unit.part === undefined ? by : CORE;
      for (const needed of needs.get(unit)) pending.push([needed, unit.part]);
    }
  };
  for (const unit of units)
    for (const use of unit.references) if (canBeLazy(unit, use)) claim(use.target, use.target.entryOf);
  // The bundle's exports and unused tables remain. Declarations precede their users, so the users are placed first.
  for (const unit of units.toReversed())
    if (unit.part === undefined) claim(unit, unit.names.length === 0 ? CORE : (unit.entryOf ?? CORE));
}

/** Returns the units that each unit needs in its own part or in the core. */
function dependenciesOf(units) {
  const needs = new Map(units.map((unit) => [unit, []]));
  const variables = new Set(
    units.flatMap(({ references }) => references.flatMap((use) => (use.isAssigned ? [use.target] : []))),
  );
  for (const unit of units) {
    for (const use of unit.references) {
      if (!canBeLazy(unit, use)) needs.get(unit).push(use.target);
      // A copy of a variable would go stale, so all its users stay with it.
      if (variables.has(use.target)) needs.get(use.target).push(unit);
    }
  }
  // The effects of a file stay together and in order. A statement may complete any declaration, as by filling a table.
  for (const members of groupBy(units, (unit) => unit.file).values()) {
    const effects = members.filter(({ kind }) => kind === 'effect');
    const hasStatements = effects.some(({ names }) => names.length === 0);
    for (const unit of hasStatements ? members : effects) needs.get(unit).push(...effects);
  }
  return needs;
}

function lazyBuiltinOf({ kind, node }) {
  const id = kind === 'builtin' ? node.init.arguments[0].value : '';
  return LAZY_BUILTINS.test(id) ? id : null;
}

function printPart(code, units, exported) {
  const [imported, lazy] = [new Set(), new Set()];
  const expressionOf = ({ name, target, isDeferred }) => {
    const builtin = lazyBuiltinOf(target);
    if (builtin !== null) return `(bundleLoader.builtin("${builtin}"))`;
    if (target.part === units[0].part) return name;
    (target.part === CORE ? imported : lazy).add(name);
    if (target.part === CORE) return name;
    const loaded = `(${name} ??= bundleLoader.load("${target.part}").${name})`;
    return isDeferred ? loaded : `((...args) => ${loaded}(...args))`;
  };
  const statements = units
    .filter((unit) => lazyBuiltinOf(unit) === null)
    .map(
      (unit, i, all) => (unit.file === all[i - 1]?.file ? '' : `// ${unit.file}\n`) + print(code, unit, expressionOf),
    );
  const names = new Set(exported.filter(({ target }) => lazyBuiltinOf(target) === null).map(({ name }) => name));
  return [
    imported.size > 0 ? `var { ${[...imported]} } = bundleLoader.load("${CORE}");` : '',
    lazy.size > 0 ? `var ${[...lazy]};` : '',
    ...statements,
    // Without a prototype, V8 creates a hash table at once instead of a hidden class for each property.
    `return { __proto__: null, ${[...names]} };`,
  ].join('\n');
}

function print(code, { node, keyword, references, literals }, expressionOf) {
  let [text, at] = ['', node.start];
  for (const use of references) {
    const expression = expressionOf(use);
    if (expression === use.name) continue;
    text += code.slice(at, use.start) + (use.isShorthand ? `${use.name}: ` : '') + expression;
    at = use.end;
  }
  text += code.slice(at, node.end);
  // Indentation and comments are a sixth of the text, which stays in memory. Names and lines stay for stack traces.
  if (!literals.some(({ start, end }) => /\n[ /]/.test(code.slice(start, end))))
    text = text.replace(/\n *(\/\/.*|\/\*([^*]|\*(?!\/))*\*\/)(?=\n)/g, '').replace(/\n +/g, '\n');
  return keyword === undefined ? text : `${keyword} ${text};`;
}

/** `Map.groupBy`, which Node 20 lacks. */
function groupBy(items, keyOf) {
  const groups = new Map(items.map((item) => [keyOf(item), []]));
  for (const item of items) groups.get(keyOf(item)).push(item);
  return groups;
}
