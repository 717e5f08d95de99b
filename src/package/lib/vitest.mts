/**
 * `sextet/vitest`: Vitest's `test`, extended with a server, a cluster and clients.
 *
 * Each test file has its own instances, started when a test first uses them. All `testWith` calls in a file share one
 * `opened` fixture. Before 4.1, Vitest identifies a file-scoped fixture by its name alone, so file-scoped `server` and
 * `cluster` fixtures would ignore the options of a second `testWith`.
 */
import { test as baseTest, type RunnerTestCase, type TestAPI } from 'vitest';
import type * as api from '../../embed/public-vitest.js';
import type { Cluster, ClusterOptions, Server, ServerOptions } from '../../embed/public.js';
import { endClient, followLogs, takeClusterError } from './aftermath.cjs';
import type { SharedInstance } from './shared-instance.js';
import { sharedCluster, sharedServer } from './shared.cjs';
import { sharedKeys } from './warnings.cjs';

interface Source<Instance extends Server | Cluster = Server | Cluster> {
  open(): SharedInstance<Instance>;
  readonly options: ServerOptions | ClusterOptions | undefined;
}

/** Only one instance can have a given port, or be the one that the REST variables in `process.env` name. */
function exclusiveOption({ port, rest, like }: Source['options'] = {}): string | undefined {
  if (port) return 'port';
  if (rest) return 'rest';
  return rest === undefined && like === 'upstash' ? 'like' : undefined;
}

/** The instances that the tests of a file have used, by their source. Concurrent tests each take another one. */
type Opened = Map<Source, SharedInstance[]>;
type Use<Value> = (value: Value) => Promise<void>;
type Context = api.Fixtures & { opened: Opened; task: RunnerTestCase };

export function testWith<Client = never, ClusterClient = never>(
  options: api.FixtureOptions<Client, ClusterClient>,
): ReturnType<typeof api.testWith<Client, ClusterClient>> {
  const { server: serverOptions, cluster: clusterOptions, client, clusterClient } = options;
  const servers = { open: () => sharedServer(serverOptions), options: serverOptions };
  const clusters = { open: () => sharedCluster(clusterOptions), options: clusterOptions };
  // Vitest finds the dependencies of a fixture by parsing the destructuring pattern of its first parameter.
  const fixtures = {
    opened: [trackOpened, { scope: 'file' }],
    server: ({ opened, task }: Context, use: Use<Server>) => provideShared(opened, servers, task, use),
    cluster: ({ opened, task }: Context, use: Use<Cluster>) => provideShared(opened, clusters, task, use),
    ...(client && {
      client: async ({ server }: Context, use: Use<Client>) => provideClient(await client(server), use),
    }),
    ...(clusterClient && {
      clusterClient: async ({ cluster }: Context, use: Use<ClusterClient>) =>
        provideClient(await clusterClient(cluster), use),
    }),
  };
  // `extend` cannot infer fixtures that exist only for some options.
  return baseTest.extend(fixtures as never) as never;
}

export const test: TestAPI<api.Fixtures> = testWith({});

// biome-ignore lint/correctness/noEmptyPattern: Vitest requires a destructuring pattern here
async function trackOpened({}, use: Use<Opened>): Promise<void> {
  const opened: Opened = new Map();
  await use(opened);
  await Promise.all([...opened.values()].flat().map((shared) => shared.close()));
}

async function provideClient<Client>(client: Client, use: Use<Client>): Promise<void> {
  await use(client);
  await endClient(client);
}

/** Runs a test with a shared instance, and appends the server logs to the error if the test fails. */
async function provideShared<Instance extends Server | Cluster>(
  opened: Opened,
  source: Source<Instance>,
  task: RunnerTestCase,
  use: Use<Instance>,
): Promise<void> {
  const pool = (opened.get(source) ?? []) as SharedInstance<Instance>[];
  const exclusive = exclusiveOption(source.options);
  const shared = pool.find(({ isInUse }) => !isInUse || exclusive !== undefined) ?? source.open();
  if (!pool.includes(shared)) opened.set(source, [...pool, shared]);
  if (shared.isInUse) sharedKeys(`The option '${exclusive}' allows only one server, so run them in sequence.`);
  try {
    const instance = await shared.enter();
    const logs = followLogs(instance);
    await use(instance);
    const clusterError = takeClusterError(instance);
    // Throwing here would skip the teardown of other fixtures.
    if (clusterError !== null) task.context.onTestFinished(() => Promise.reject(clusterError));
    const error = task.result?.state === 'fail' ? task.result.errors?.at(-1) : undefined;
    if (error !== undefined) error.message = `${error.message}\n${logs()}`.trimEnd();
  } finally {
    await shared.leave();
  }
}
