/**
 * Keeps sextet's own connections away from nock and msw, which intercept every socket in order to look for HTTP. They
 * report it as connected at once, and open the real connection from `setImmediate`, which fake timers never run.
 *
 * Both offer this hook to their own copies. It is undocumented, so nothing may take its effect for granted.
 */
import { CALLERS_GLOBAL } from '../callers-global.js';

interface InterceptorHook {
  /** The first connection that `open` makes is not intercepted. */
  run<T>(open: () => T): T;
  consume(): boolean;
}

/** `open` must call `connect` synchronously. */
export function unintercepted<T>(open: () => T): T {
  const hook = Reflect.get(CALLERS_GLOBAL, '__MSW_INTERNAL_CONNECTION_CONTEXT') as InterceptorHook | undefined;
  if (hook?.run === undefined) return open();
  return hook.run(() => {
    const socket = open();
    hook.consume?.(); // while the interceptor is off, the exemption would otherwise pass to a request of the user
    return socket;
  });
}
