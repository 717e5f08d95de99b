/** `sextet/vite`: calls `redisUrl` for Vite's development and preview servers. */
import type { ConfigEnv, Plugin, UserConfig } from 'vite';
import type { findDevDirectory } from '../../embed/dev/location.js';
import type { DevOptions } from '../../embed/public-dev.js';
import dev = require('./dev.cjs');
import fs = require('node:fs');
import path = require('node:path');

/** The value that this plugin gave `REDIS_URL`. After a restart of Vite, it must not count as the user's. */
let assignedUrl: string | undefined;

async function configure(options: DevOptions, config: UserConfig, env: ConfigEnv): Promise<UserConfig> {
  const vite = await import('vite');
  const root = path.resolve(config.root ?? '');
  const bundle: { findDevDirectory: typeof findDevDirectory } = require('../bin/run-bundle.js').loadBundle('cli');
  const dir = bundle.findDevDirectory(options.dir, root);
  const { envDir = '' } = config;
  const loadEnv = (...prefixes: string[]): Record<string, string> =>
    envDir === false ? {} : vite.loadEnv(env.mode, path.resolve(root, envDir), prefixes);
  if (options.rest ?? options.like === 'upstash') Object.assign(process.env, loadEnv('UPSTASH_REDIS_', 'KV_REST_API_'));
  const isInherited = process.env.REDIS_URL && process.env.REDIS_URL !== assignedUrl;
  if (!isInherited) {
    delete process.env.REDIS_URL; // Vite prefers the environment to the files
    const fromFile = loadEnv('REDIS_URL').REDIS_URL;
    if (fromFile) process.env.REDIS_URL = fromFile;
  }
  try {
    // `vite preview` sets NODE_ENV to production itself, although it only serves to try a build locally.
    const allowInProduction = options.allowInProduction ?? env.isPreview === true;
    const url = await dev.redisUrl({ ...options, dir, allowInProduction });
    assignedUrl = isInherited ? undefined : url;
  } finally {
    // If a restart fails, Vite keeps its previous server running.
    if (assignedUrl !== undefined) process.env.REDIS_URL = assignedUrl;
  }
  // Vite watches and serves the files of a project. Any `deny` list replaces its default one, which protects `.env`.
  const paths = fs.existsSync(dir) ? [dir, fs.realpathSync(dir)] : [];
  const globs = paths.map((each) => `${vite.normalizePath(each).replace(/[()[\]{}*?!+@|]/g, '\\$&')}/**`);
  const defaults = config.server?.fs?.deny ? null : await vite.resolveConfig({ configFile: false, root }, 'serve');
  const isData = (file: string): boolean => paths.some((each) => path.resolve(file).startsWith(each + path.sep));
  const watch = config.server?.watch === null ? null : { ignored: [isData] };
  return { server: { watch, fs: { deny: [...(defaults?.server.fs.deny ?? []), ...globs] } } };
}

function sextet(options: DevOptions = {}): Plugin {
  return {
    name: 'sextet',
    // Vitest reads the same configuration, and tests must not flush the development data.
    apply: (_, { command }) => command === 'serve' && !process.env.VITEST,
    // Frameworks copy the environment in their own `config` hooks.
    enforce: 'pre',
    config: { order: 'pre', handler: (config, env) => configure(options, config, env) },
  };
}

export = { sextet };
