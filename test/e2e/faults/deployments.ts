/** The ways to run a cluster of three primaries and three replicas, each with its own interface for faults. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type * as api from '../../../src/embed/public.js';
import { CLI_PATH, ENVIRONMENT, ROOT, RunningProcess } from '../cli/cli-runner.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** A node is given by its port. */
export interface Faults {
  partition(group: number[]): unknown;
  cut(from: number, to: number): unknown;
  slowLink(first: number, second: number, delayMs: number): unknown;
  slowClients(node: number, delayMs: number): unknown;
  unreachable(node: number): unknown;
  heal(scope?: 'all'): unknown;
  disturb(command: string, disturbance: api.Disturbance): unknown;
  startOutage(node: number): unknown;
  endOutage(node: number): unknown;
  drop(node: number): unknown;
  kill(node: number): unknown;
  pause(node: number): unknown;
  resume(node: number): unknown;
  restart(node: number, options?: api.RestartOptions): unknown;
}

export interface Deployment {
  /** A node that the stories never move. */
  readonly entry: Address;
  readonly faults: Faults;
  close(): Promise<unknown>;
}

/** Only a story that lowers it has an election, however busy the machine is. */
export const NODE_TIMEOUT_MS = 120_000;

async function ofApi(isolation: 'none' | 'process'): Promise<Deployment> {
  const { startCluster }: typeof api = createRequire(import.meta.url)(join(ROOT, 'lib', 'sextet.cjs'));
  const cluster = await startCluster({ isolation, replicas: 1, config: { 'cluster-node-timeout': NODE_TIMEOUT_MS } });
  const on = (port: number) => cluster.nodes.find((node) => node.port === port)!;
  const faults: Faults = {
    partition: (group) => cluster.partition(group.map(on)),
    cut: (from, to) => cluster.cut(on(from), on(to)),
    slowLink: (first, second, delayMs) => cluster.slowLink(on(first), on(second), { delayMs }),
    slowClients: (node, delayMs) => on(node).slowClients({ delayMs }),
    unreachable: (node) => on(node).makeUnreachable(),
    heal: (scope) => cluster.heal(scope),
    disturb: (command, disturbance) => cluster.disturb(command, disturbance),
    startOutage: (node) => on(node).startOutage(),
    endOutage: (node) => on(node).endOutage(),
    drop: (node) => on(node).dropConnections(),
    kill: (node) => on(node).kill(),
    pause: (node) => on(node).pause(),
    resume: (node) => on(node).resume(),
    restart: (node, options) => on(node).restart(options),
  };
  return { entry: cluster.addresses[2]!, faults, close: () => cluster.close() };
}

function sextetWith(env: NodeJS.ProcessEnv) {
  return (...args: unknown[]) => promisify(execFile)(process.execPath, [CLI_PATH, ...args.map(String)], { env });
}

function commandsOf(env: NodeJS.ProcessEnv): Faults {
  const sextet = sextetWith(env);
  const wordsOf = (options: object) =>
    Object.entries(options).flatMap(([name, value]) => [name.replace(/Ms$/, ''), ...(value === true ? [] : [value])]);
  return {
    partition: (group) => sextet('fault', 'partition', group),
    cut: (from, to) => sextet('fault', 'cut', from, to),
    slowLink: (first, second, delayMs) => sextet('fault', 'slow', delayMs, 'node', first, 'peer', second),
    slowClients: (node, delayMs) => sextet('fault', 'slow', delayMs, '--node', node),
    unreachable: (node) => sextet('fault', 'unreachable', node),
    heal: (scope) => sextet('fault', 'heal', ...(scope ? [scope] : [])),
    disturb: (command, disturbance) => sextet('fault', 'disturb', command, ...wordsOf(disturbance)),
    startOutage: (node) => sextet('fault', 'startoutage', 'node', node),
    endOutage: (node) => sextet('fault', 'endoutage', 'node', node),
    drop: (node) => sextet('fault', 'drop', 'node', node),
    kill: (node) => sextet('node', 'kill', node),
    pause: (node) => sextet('node', 'pause', node),
    resume: (node) => sextet('fault', 'resume', node),
    restart: (node, options = {}) => sextet('fault', 'restart', node, ...wordsOf(options)),
  };
}

const TIMEOUT_OPTION = ['--config', `cluster-node-timeout=${NODE_TIMEOUT_MS}`];

function entryIn(nodes: string): Address {
  const [host = '', port] = nodes.split(',')[2]!.split(':');
  return { host, port: Number(port) };
}

async function ofUp(): Promise<Deployment> {
  const parent = mkdtempSync(join(tmpdir(), 'sextet-faults-'));
  const env = { ...ENVIRONMENT, SEXTET_DIR: join(parent, 'data') };
  const sextet = sextetWith(env);
  await sextet('up', '--detach', '--port', 0, ...TIMEOUT_OPTION);
  const { stdout } = await sextet('env');
  const close = () => sextet('down', '--delete').finally(() => rmSync(parent, { recursive: true, force: true }));
  return { entry: entryIn(/REDIS_CLUSTER_NODES='?([\d.:,]+)/.exec(stdout)![1]!), faults: commandsOf(env), close };
}

async function ofExec(): Promise<Deployment> {
  const program = 'console.log(JSON.stringify(process.env) + " ready"); process.stdin.resume()';
  const args = ['exec', '--cluster', '--replicas', '1', ...TIMEOUT_OPTION, '--', process.execPath, '-e', program];
  const exec = new RunningProcess(process.execPath, [CLI_PATH, ...args]);
  await exec.waitForOutput('} ready');
  const env = JSON.parse(exec.out.replace(/ ready\n$/, ''));
  const close = () => {
    exec.child.stdin!.end();
    return exec.ended;
  };
  return { entry: entryIn(env.REDIS_CLUSTER_NODES), faults: commandsOf(env), close };
}

export const DEPLOYMENTS: Readonly<Record<string, () => Promise<Deployment>>> = {
  'in-process servers': () => ofApi('none'),
  "isolation: 'process'": () => ofApi('process'),
  'sextet up': ofUp,
  'sextet exec': ofExec,
};
