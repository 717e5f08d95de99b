/** `useServer`, `useCluster` and `useClient`, for test runners that have hooks but no fixtures. */
import type * as api from '../public-hooks.js';
import type { Cluster, Server } from '../public.js';
import type { SharedInstance } from './shared-instance.js';
import aftermath = require('./aftermath.cjs');
import shared = require('./shared.cjs');

type Hook<Args extends unknown[] = []> = (run: (...args: Args) => Promise<void> | void) => void;

/** `AfterArgs` are the arguments that the runner passes to an `afterEach` hook. */
function onHooks<AfterArgs extends unknown[]>(
  { before, beforeEach, afterEach, after }: { before: Hook; beforeEach: Hook; afterEach: Hook<AfterArgs>; after: Hook },
  reportIfFailed: (logs: () => string, ...args: AfterArgs) => void,
): typeof api {
  function use<Instance extends Server | Cluster>(fixture: SharedInstance<Instance>): Instance {
    let logs = (): string => '';
    before(async () => {
      await fixture.open();
    });
    beforeEach(async () => {
      logs = aftermath.followLogs(await fixture.enter());
    });
    // A rest parameter, because Jest treats a declared parameter as a `done` callback and waits for it.
    afterEach((...args) => {
      fixture.leave();
      reportIfFailed(logs, ...args);
    });
    after(() => fixture.close());
    return lazyProxy(() => fixture.one);
  }

  function useClient<Client>(connect: () => Client | Promise<Client>): Client {
    let current: Client | null = null;
    let activeTests = 0; // concurrent and nested tests share one client
    let connected: Client | Promise<Client> | null = null;
    beforeEach(async () => {
      if (activeTests++ === 0) connected = connect();
      current = await connected;
    });
    afterEach(async () => {
      if (activeTests === 0 || --activeTests > 0 || current === null) return;
      const client = current;
      current = null;
      await aftermath.endClient(client);
    });
    return lazyProxy(() => current);
  }

  return {
    useClient,
    useServer: (options) => use(shared.sharedServer(options)),
    useCluster: (options) => use(shared.sharedCluster(options)),
  };
}

/** The `use…` functions return before their object exists. This proxy forwards to the object once it does. */
function lazyProxy<Target>(getTarget: () => Target | null): Target {
  const get = (_: object, name: string | symbol): unknown => {
    const target = getTarget();
    if (target === null) throw new Error(`'${String(name)}' is not available yet. Read it inside a test or a hook.`);
    const value: unknown = Reflect.get(target as object, name);
    return typeof value === 'function' ? value.bind(target) : value;
  };
  return new Proxy({}, { get }) as Target;
}

export = { onHooks };
