/**
 * Operations on the whole process: blocking, crashing and exiting. The standalone server implements them. In the
 * default implementation, `NO_MACHINE`, `crash` and `exit` throw.
 *
 * These operations are not part of `Host`, because a simulation runs many nodes in one process and no node may end that
 * process.
 */

export interface Machine {
  /** Blocks the event loop, so that no timer or socket is served. */
  block(ms: number): void;
  /** Stops the process until it receives SIGCONT. */
  suspend?(): void;
  /** Ends the process with a crash report. */
  crash(reason: string): void;
  /** Removes the pid file and the Unix socket. */
  cleanUp(): void;
  exit(code: number): void;
  /** Replaces the node with one that reads its configuration and files again. Only a standalone server can. */
  restart?(delayMs: number): void;
}

/** The process supervisor, as configured by the `supervised` directive. */
export interface Supervisor {
  readonly kind: 'no' | 'upstart' | 'systemd';
  /** Reports the server's state in sd_notify syntax. Has an effect only under systemd. */
  notify(...states: string[]): void;
}

export const NO_SUPERVISOR: Supervisor = { kind: 'no', notify: () => {} };

export const NO_MACHINE: Machine = {
  block: () => {},
  cleanUp: () => {},
  crash: (reason) => {
    throw new Error(reason);
  },
  exit: (code) => {
    throw new Error(`The node requested a process exit with code ${code}`);
  },
};
