/** `sextet/vite`: calls `redisUrl` for Vite's development and preview servers. */
import type { ConfigEnv, Plugin, UserConfig } from 'vite';
import type { DevOptions } from '../public-dev.js';
import dev = require('./dev.cjs');
import fs = require('node:fs');
import path = require('node:path');

/** The value that this plugin gave `REDIS_URL`. After a restart of Vite, it must not count as the user's. */
let assignedUrl: string | undefined;

async function configure(options: DevOptions, config: UserConfig, { mode }: ConfigEnv): Promise<UserConfig> {
  const vite = await import('vite');
  const root = path.resolve(config.root ?? '');
  const dir = path.resolve(root, options.dir ?? '.sextet');
  if (!process.env.REDIS_URL || process.env.REDIS_URL === assignedUrl) {
    delete process.env.REDIS_URL;
    const { envDir = '' } = config;
    const fromFile = envDir !== false && vite.loadEnv(mode, path.resolve(root, envDir), 'REDIS_URL').REDIS_URL;
    if ((options.rest ?? options.like === 'upstash') && envDir !== false)
      Object.assign(process.env, vite.loadEnv(mode, path.resolve(root, envDir), ['UPSTASH_REDIS_', 'KV_REST_API_']));
    try {
      assignedUrl = fromFile || (await dev.redisUrl({ ...options, dir }));
    } finally {
      // If a restart fails, Vite keeps its previous server running.
      if (assignedUrl !== undefined) process.env.REDIS_URL = assignedUrl;
    }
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
