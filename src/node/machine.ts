/**
 * Operations on the whole process: blocking, crashing and exiting. The standalone server provides them. Without them,
 * `crash` and `exit` throw.
 *
 * They are not part of `Host`, because a simulation runs many nodes in one process and none of them may end it.
 */

export interface Machine {
  /** Blocks the event loop, so that no timer or socket is served. */
  block(ms: number): void;
  /** Ends the process with a crash report. */
  crash(reason: string): void;
  /** Removes the pid file and the Unix socket. */
  cleanUp(): void;
  exit(code: number): void;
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
