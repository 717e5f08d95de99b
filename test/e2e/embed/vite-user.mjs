/** Runs Vite with the plugin in a new project under the working directory. Prints the development server's pid. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { sextet } from 'sextet/vite';
import { createServer, resolveConfig } from 'vite';
import { callOnce } from '../../support/client.mjs';
import { freePort } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

const root = resolve('vite (app)');
mkdirSync(root);
writeFileSync(join(root, 'app.js'), 'export const url = process.env.REDIS_URL;');
writeFileSync(join(root, '.env.staging'), 'REDIS_URL=redis://staging.invalid');
const server = { host: '127.0.0.1', port: await freePort() };
const config = (options) => ({ root, server, configFile: false, logLevel: 'silent', plugins: [sextet(options)] });

await resolveConfig(config(), 'build');
process.env.VITEST = 'true';
await resolveConfig(config(), 'serve');
delete process.env.VITEST;
await resolveConfig({ ...config(), mode: 'staging' }, 'serve');
assert.equal(process.env.REDIS_URL, 'redis://staging.invalid');

const warnings = [];
process.removeAllListeners('warning').on('warning', ({ message }) => warnings.push(message));
for (const name of ['UPSTASH_REDIS_REST_URL', 'KV_REST_API_URL']) delete process.env[name];
await resolveConfig({ ...config({ rest: true }), mode: 'staging' }, 'serve');
await until(() => warnings.length > 0);
assert.ok(!existsSync(join(root, '.sextet')));

const vite = await (await createServer(config())).listen();
const { url } = await vite.ssrLoadModule('/app.js');
assert.match(url, /^redis:\/\/127\.0\.0\.1:/);
const serverPid = async () => /process_id:(\d+)/.exec(await callOnce(Number(new URL(url).port), 'INFO'))[1];
const pid = await serverPid();

const statusOf = async (path) => (await fetch(vite.resolvedUrls.local[0] + path)).status;
assert.deepEqual(await Promise.all(['app.js', '.sextet/redis.conf', '.env.staging'].map(statusOf)), [200, 403, 403]);
const watched = () => Object.values(vite.watcher.getWatched()).flat();
await until(() => watched().includes('app.js'));
assert.ok(!watched().includes('server.log'));

await vite.restart();
await assert.rejects(resolveConfig(config({ compat: 'redis-8' }), 'serve'), /other options: compat/);
assert.deepEqual([(await vite.ssrLoadModule('/app.js')).url, await serverPid()], [url, pid]);
await vite.close();
assert.equal(warnings.filter((message) => message.includes('no REST endpoint')).length, 1);
console.log(pid);
