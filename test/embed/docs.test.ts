/**
 * Checks that docs/reference/API.md matches the type declarations, and runs the documented examples of the embedded API
 * unchanged.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Cluster as ClusterClient, Redis as RedisClient } from 'ioredis';
import { transformSync } from 'esbuild';
import { describe, expect, onTestFinished, test } from 'vitest';
import { readApi, renderApi } from '../../scripts/api-docs.mjs';
import type { ClusterOptions, ServerOptions } from '../../src/embed/public.js';
import * as embed from '../../src/package/start.js';

const AsyncFunction = (async () => {}).constructor as new (...args: string[]) => (...args: unknown[]) => Promise<void>;

const readPage = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8');

/** Examples do not clean up after themselves, so the test closes their servers and clients. */
function closedAfterTest<T extends { close(): Promise<void> }>(instance: T): T {
  onTestFinished(() => instance.close());
  return instance;
}

function disconnectedAfterTest<T extends new (...args: never[]) => { disconnect(): void }>(Client: T): T {
  return new Proxy(Client, {
    construct(target, args) {
      const client = new target(...(args as never[]));
      client.on('error', () => {}); // ioredis prints each attempt to reach a node that the example has killed
      onTestFinished(() => client.disconnect());
      return client;
    },
    get: (target, name) => (name === 'Cluster' ? Cluster : Reflect.get(target, name)),
  });
}

const startServer = async (options?: ServerOptions) => closedAfterTest(await embed.startServer(options));
const startCluster = async (options?: ClusterOptions) => closedAfterTest(await embed.startCluster(options));
const startSentinel = async () => closedAfterTest(await embed.startSentinel());
const Cluster: typeof ClusterClient = disconnectedAfterTest(ClusterClient);
const Redis = disconnectedAfterTest(RedisClient);

/** Runs an example with the variables in `scope`. The code gets its own block, so it may redeclare those names. */
function runExample(code: string, scope: Record<string, unknown>): Promise<void> {
  const js = transformSync(code, { loader: 'ts' }).code;
  const variables = { assert, console: { log: () => {} }, ...scope };
  return new AsyncFunction(...Object.keys(variables), `{\n${js}\n}`)(...Object.values(variables));
}

describe.each(['docs/start/GETTING-STARTED.md', 'docs/testing/IN-TESTS.md', 'docs/operate/SENTINEL.md', 'README.md'])(
  '%s',
  (path) => {
    const examples = [...readPage(path).matchAll(/^```js\n(.*?)^```/gms)].map(([, code = '']) => code);
    const modules = {
      sextet: { ...embed, startServer, startCluster, startSentinel },
      ioredis: { Redis, Cluster },
      'node:assert/strict': assert,
    };

    test('contains at least one example', () => expect(examples).not.toEqual([]));

    test.each(examples)('example %# runs without an error', (code) =>
      runExample(code.replace(/^import (.*) from '(.*)';$/gm, "const $1 = modules['$2'];"), { modules }),
    );
  },
);

test('docs/start/ERRORS.md quotes the errors that the servers return', async () => {
  const [server, cluster] = [await startServer(), await startCluster()];
  const failures = [
    () => server.command('HTTL', 'cart'),
    () => server.command('EVALSHA', '0'.repeat(40), 0),
    () => cluster.primaries.find((node) => node !== cluster.primaryOf('name')).command('GET', 'name'),
    () => cluster.primaryOf('a').command('MGET', 'a', 'b'),
    () => startServer({ port: server.port }),
  ];
  const normalize = (text: string): string => text.replace(/(:|port )\d+/g, '$1N').replace(/\s+/g, ' ');
  const page = normalize(readPage('docs/start/ERRORS.md'));
  for (const fail of failures) {
    const { message } = await fail().catch((error) => error);
    expect.soft(page.includes(normalize(message)), message).toBe(true);
  }
});

describe('docs/reference/API.md', () => {
  // The examples of the other modules need a test runner of their own, so the end-to-end tests run them.
  const entries = readApi()[0]!.entries.flatMap((entry) => [entry, ...entry.members]);
  const examples = entries.flatMap(({ name, example }) => (example === undefined ? [] : [{ name, example }]));

  test('matches the declarations (regenerate it with `node scripts/api-docs.mjs`)', () => {
    expect(readPage('docs/reference/API.md')).toBe(renderApi());
  });

  test('contains more than ten examples', () => expect(examples.length).toBeGreaterThan(10));

  test.each(examples)('the example for $name runs without an error', async ({ example }) => {
    const usesGiven = (name: string): boolean => example.includes(`${name}.`) && !example.includes(`const ${name} `);
    const server = usesGiven('server') ? await startServer() : null;
    const cluster = usesGiven('cluster') ? await startCluster({ replicas: 1 }) : null;
    await runExample(example, { ...embed, startServer, startCluster, startSentinel, Redis, server, cluster });
  });
});
