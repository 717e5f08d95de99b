/** What a sentinel needs from the operating system in addition to its `Host`. Callbacks are never called at once. */

export interface SentinelSystem {
  /** Looks up the IP addresses of a host name. The list is empty if the lookup fails. */
  resolve(host: string, done: (ips: readonly string[]) => void): void;
  isExecutable(path: string): boolean;
  /** Starts a program without a shell. A program that cannot be started exits with code 2. */
  spawn(argv: readonly string[], exited: (code: number, signal: number) => void): ScriptProcess;
}

export interface ScriptProcess {
  readonly pid: number;
  kill(): void;
}
