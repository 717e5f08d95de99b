/**
 * `sextet/vitest`: Vitest's `test`, extended with a server, a cluster and clients.
 *
 * Each test file has its own instances, started when a test first uses them. All `testWith` calls in a file share one
 * `opened` fixture. Before 4.1, Vitest identifies a file-scoped fixture by its name alone, so file-scoped `server` and
 * `cluster` fixtures would ignore the options of a second `testWith`.
 */
import { test as baseTest, type RunnerTask, type TestAPI } from 'vitest';
import type * as api from '../public-vitest.js';
import type { Cluster, Server } from '../public.js';
import { endClient, followLogs } from './aftermath.cjs';
import type { SharedInstance } from './shared-instance.js';
import { sharedCluster, sharedServer } from './shared.cjs';

/** The instances that the tests of a file have used, keyed by the function that created them. */
type Opened = Map<() => SharedInstance, SharedInstance>;
type Use<Value> = (value: Value) => Promise<void>;
type Context = api.Fixtures & { opened: Opened; task: RunnerTask };

export function testWith<Client = never, ClusterClient = never>(
  options: api.FixtureOptions<Client, ClusterClient>,
): ReturnType<typeof api.testWith<Client, ClusterClient>> {
  const { server: serverOptions, cluster: clusterOptions, client, clusterClient } = options;
  const [openServer, openCluster] = [() => sharedServer(serverOptions), () => sharedCluster(clusterOptions)];
  // Vitest finds the dependencies of a fixture by parsing the destructuring pattern of its first parameter.
  const fixtures = {
    opened: [trackOpened, { scope: 'file' }],
    server: ({ opened, task }: Context, use: Use<Server>) => provideShared(opened, openServer, task, use),
    cluster: ({ opened, task }: Context, use: Use<Cluster>) => provideShared(opened, openCluster, task, use),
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
  for (const shared of opened.values()) await shared.close();
}

async function provideClient<Client>(client: Client, use: Use<Client>): Promise<void> {
  await use(client);
  await endClient(client);
}

/** Runs a test with a shared instance, and appends the server logs to the error if the test fails. */
async function provideShared<Instance extends Server | Cluster>(
  opened: Opened,
  open: () => SharedInstance<Instance>,
  task: RunnerTask,
  use: Use<Instance>,
): Promise<void> {
  if (!opened.has(open)) opened.set(open, open());
  const shared = opened.get(open) as SharedInstance<Instance>;
  try {
    const instance = await shared.enter();
    const logs = followLogs(instance);
    await use(instance);
    const error = task.result?.state === 'fail' ? task.result.errors?.at(-1) : undefined;
    if (error !== undefined) error.message = `${error.message}\n${logs()}`.trimEnd();
  } finally {
    shared.leave();
  }
}
