/** `useServer`, `useCluster` and `useClient`, for test runners that have hooks but no fixtures. */
import type * as api from '../../embed/public-hooks.js';
import type { Cluster, Server } from '../../embed/public.js';
import type { SharedInstance } from './shared-instance.js';
import aftermath = require('./aftermath.cjs');
import bundle = require('./bundle.cjs');
import shared = require('./shared.cjs');
import warnings = require('./warnings.cjs');

type Hook<Args extends unknown[] = []> = (run: (...args: Args) => Promise<void> | void) => void;

/**
 * `AfterArgs` are the arguments that the runner passes to an `afterEach` hook. `failTest` fails the test from there,
 * in a way that lets the other hooks and tests run.
 */
function onHooks<AfterArgs extends unknown[]>(
  { before, beforeEach, afterEach, after }: { before: Hook; beforeEach: Hook; afterEach: Hook<AfterArgs>; after: Hook },
  reportIfFailed: (logs: () => string, ...args: AfterArgs) => void,
  failTest: (error: Error, ...args: AfterArgs) => void,
): typeof api {
  function use<Instance extends Server | Cluster>(fixture: SharedInstance<Instance>): Instance {
    let logs = (): string => '';
    let hasWarned = false;
    const activeNames: string[] = [];
    before(async () => {
      await fixture.open();
    });
    // Rest parameters, because Jest treats a declared parameter as a `done` callback and waits for it.
    beforeEach(async (...args: unknown[]) => {
      const name = testNameOf(args[0]);
      if (!hasWarned && !activeNames.every((parent) => name.startsWith(`${parent} > `))) {
        hasWarned = true;
        warnings.sharedKeys("Run them in sequence, start a server in each, or use the fixtures of 'sextet/vitest'.");
      }
      activeNames.push(name);
      logs = aftermath.followLogs(await fixture.enter());
    });
    afterEach(async (...args) => {
      activeNames.pop(); // until the warning, the active tests are nested
      await fixture.leave();
      const error = aftermath.takeClusterError(fixture.one);
      if (error !== null) failTest(error, ...args);
      reportIfFailed(logs, ...args);
    });
    after(() => fixture.close());
    return lazyProxy(() => fixture.one);
  }

  function useClient<Client>(connect: () => Client | Promise<Client>): Client {
    let current: Client | null = null;
    let last: Client | null = null; // a runner may restore its spies after the client has been closed
    let activeTests = 0; // concurrent and nested tests share one client
    let connected: Client | Promise<Client> | null = null;
    beforeEach(async () => {
      if (activeTests++ === 0) connected = connect();
      current = await connected;
      last = current;
    });
    afterEach(async () => {
      if (activeTests === 0 || --activeTests > 0 || current === null) return;
      const client = current;
      current = null;
      await aftermath.endClient(client);
    });
    return lazyProxy(() => last);
  }

  return {
    useClient,
    useServer: (options) => use(shared.sharedServer(options)),
    useCluster: (options) => use(shared.sharedCluster(options)),
  };
}

/** Only node:test has subtests, which share the keys of their parent on purpose. Other runners give '' here. */
function testNameOf(context: unknown): string {
  return (context as { fullName?: string } | undefined)?.fullName ?? '';
}

/**
 * The `use…` functions return before their object exists. This proxy forwards every operation to the object once it
 * does, so that `instanceof`, assignments and spies reach the real one.
 */
function lazyProxy<Target>(getTarget: () => Target | null): Target {
  const real = (name: string | symbol): object => {
    const target = getTarget();
    if (target !== null) return target as object;
    const message = `'${String(name)}' is not available yet. Read it inside a test or a hook.`;
    throw new bundle.SextetError('NOT_RUNNING', message);
  };
  // A method must run with the real object as `this`, or it could not use private fields.
  const methods = new WeakMap<object, unknown>();
  const apply: ProxyHandler<() => unknown>['apply'] = (method, self, args) =>
    Reflect.apply(method, self === proxy || self === undefined ? getTarget() : self, args);
  const proxy: object = new Proxy(
    // `console.log` bypasses the traps of a proxy.
    { [Symbol.for('nodejs.util.inspect.custom')]: () => getTarget() ?? '[not started]' },
    {
      get(_, name) {
        const value: unknown = Reflect.get(real(name), name);
        if (typeof value !== 'function' || name === 'constructor' || Object.hasOwn(real(name), name)) return value;
        if (!methods.has(value)) methods.set(value, new Proxy(value as () => unknown, { apply }));
        return methods.get(value);
      },
      set: (_, name, value) => Reflect.set(real(name), name, value),
      has: (_, name) => name in real(name),
      deleteProperty: (_, name) => Reflect.deleteProperty(real(name), name),
      defineProperty: (_, name, descriptor) => Reflect.defineProperty(real(name), name, descriptor),
      getPrototypeOf: () => Object.getPrototypeOf(getTarget() ?? {}),
      ownKeys: () => Reflect.ownKeys(getTarget() ?? {}),
      getOwnPropertyDescriptor(_, name) {
        const descriptor = Reflect.getOwnPropertyDescriptor(real(name), name);
        return descriptor && { ...descriptor, configurable: true }; // a proxy may report nothing else
      },
    },
  );
  return proxy as Target;
}

export = { onHooks };
