/**
 * Compiles the package's entry points from `src/package/lib/` to the files of `lib/`.
 *
 * The files are not bundled. Jest loads them in the realm of each test file, and users may import any of them by path.
 * The `.cts` sources use `export =`, which compiles to a plain `module.exports` object that tests can mock.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const SOURCES = 'src/package/lib';

const HOOKS = "export { useServer, useCluster, useClient } from './jest.cjs';\n";
const IOREDIS_VALUES =
  'Command, Pipeline, ScanStream, ReplyError, AbstractConnector, SentinelConnector, SentinelIterator, print';
/** A namespace has no `export *`, so this lists the types that every supported version of ioredis exports. */
const IOREDIS_TYPE_NAMES = `Callback, ChainableCommander, ClientContext, ClusterNode, ClusterOptions,
  CommonRedisOptions, DNSLookupFunction, DNSResolveSrvFunction, NatMap, NodeRole, RedisCommander, RedisKey,
  RedisOptions, RedisValue, Result, SentinelAddress, SentinelConnectionOptions, StandaloneConnectionOptions`;
/** Only later versions export these. With an earlier one, the value is undefined and the CommonJS type is `any`. */
const NEWER_VALUES =
  'WatchError, MaxRetriesPerRequestError, CommandTimeoutDuringMaintenanceError, SocketTimeoutDuringMaintenanceError';
const NEWER_TYPE_NAMES =
  'RedisStatus, ClusterStatus, ScanStreamOptions, HimportFieldset, MaintEndpointType, MaintNotifications, ' +
  'CommandTraceContext, BatchOperationContext, ConnectTraceContext';
const MOCK_FUNCTIONS = 'closeAll, configure, serverOf, clusterOf';
const IOREDIS_EXPORTS = `Redis, Cluster, ${MOCK_FUNCTIONS}, ${IOREDIS_VALUES}, ${NEWER_VALUES}`;
const IOREDIS_TYPES = "export * from 'ioredis';\nexport default Redis;\n";
const IGNORE_STATIC_CLUSTER = '// @ts-ignore In ioredis 6, the inherited static member Cluster is generic.\n';
const SETUP_TYPES = 'declare const setup: ReturnType<typeof createGlobalSetup>;\nexport default setup;\n';

// These CommonJS modules export a class or a function, and the other exports are its members. The value `Cluster` is a
// static member of the class, because the inherited one would hide a member of the namespace.
const IOREDIS_CJS_TYPES = `import { ${IOREDIS_VALUES}, ${IOREDIS_TYPE_NAMES} } from 'ioredis';
// @ts-ignore The installed version of ioredis may lack these names.
import { ${NEWER_VALUES}, ${NEWER_TYPE_NAMES} } from 'ioredis';
type ClusterInstance = Cluster;
declare namespace Redis {
  export type Cluster = ClusterInstance;
  export { Redis as default, Redis, MockOptions, MockServerOptions, ${MOCK_FUNCTIONS} };
  export { ${IOREDIS_VALUES}, ${IOREDIS_TYPE_NAMES} };
  export { ${NEWER_VALUES}, ${NEWER_TYPE_NAMES} };
}
export = Redis;
`;
const SETUP_CJS_TYPES = `declare function setup(): Promise<() => Promise<void>>;
declare namespace setup {
  export { createGlobalSetup, GlobalSetupOptions };
}
export = setup;
`;

/** For each declaration file: its source, and the lines to append. */
const DECLARATIONS = {
  'dev.d.cts': ['public-dev.d.ts', ''],
  'vite.d.cts': ['public-vite.d.ts', ''],
  'jest.d.cts': ['public-hooks.d.ts', ''],
  'vitest.d.cts': ['public-vitest.d.ts', ''],
  'mocha.d.cts': ['public-mocha.d.ts', HOOKS],
  'global-setup.d.cts': ['public-global-setup.d.ts', SETUP_CJS_TYPES],
  'global-setup.d.mts': ['public-global-setup.d.ts', SETUP_TYPES],
  'ioredis.d.cts': ['public-ioredis.d.ts', IOREDIS_CJS_TYPES],
  'ioredis.d.mts': ['public-ioredis.d.ts', IOREDIS_TYPES],
};

/** Node cannot find the named exports of a CommonJS module that exports a function, so `import` needs a wrapper. */
const wrapper = (file, names) =>
  `import main from './${file}';\nexport const { ${names} } = main;\nexport default main;\n`;

const REEXPORTS = {
  'node-test.d.cts': HOOKS,
  'ioredis.mjs': wrapper('ioredis.cjs', IOREDIS_EXPORTS),
  'global-setup.mjs': wrapper('global-setup.cjs', 'createGlobalSetup'),
  'vitest.d.mts': "export * from './vitest.cjs';\n",
  // For test files that TypeScript treats as CommonJS. Vitest itself loads such files as ES modules.
  'vitest.cjs': "module.exports = require('./vitest.mjs');\n",
};

/** @returns {Promise<Record<string, string>>} the contents of `lib/` by file name */
export async function compileLib(esbuild, root) {
  const read = (path) => readFileSync(join(root, path), 'utf8');
  const files = { ...REEXPORTS };
  const { name: ownName, publishAs } = JSON.parse(read('package.json'));
  const define = { PUBLISHED_NAME: JSON.stringify(publishAs.npm ?? ownName) };
  for (const name of readdirSync(join(root, SOURCES)).filter((file) => /\.[cm]ts$/.test(file))) {
    const sourcefile = `${SOURCES}/${name}`;
    const banner = `// Generated from ${sourcefile}.`;
    const options = { loader: 'ts', target: 'node20.19', sourcefile, banner, define };
    files[name.replace(/ts$/, 'js')] = (await esbuild.transform(read(sourcefile), options)).code;
  }
  for (const [name, [source, suffix]] of Object.entries(DECLARATIONS))
    files[name] =
      read(`src/embed/${source}`)
        .replace("'./public.js'", "'../dist/index.cjs'")
        .replace(/^(?=export class Redis )/m, IGNORE_STATIC_CLUSTER)
        .replace("'./public-dev.js'", "'./dev.cjs'") + suffix;
  for (const [name, names] of Object.entries({ ioredis: IOREDIS_EXPORTS, 'global-setup': 'createGlobalSetup' })) {
    // A file with `export =` may have no other exports.
    files[`${name}.d.cts`] = files[`${name}.d.cts`].replace(/^export (?!=)/gm, 'declare ');
    // Node reads the names from this dead code when the file is imported by its path.
    files[`${name}.cjs`] += `0 && (module.exports = { ${names} });\n`;
  }
  return files;
}
