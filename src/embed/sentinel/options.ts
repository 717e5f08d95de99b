/** The options of `startSentinel`, and the sentinel.conf lines that they stand for. */
import { quote } from '../../base/quoting.js';
import { describeNoSentinel, serviceOf } from '../like.js';
import { checkPortCount, checkStartOptions, COMMON_RULES, PORTS } from '../options.js';
import { HOST } from '../ports.js';
import type { CommonOptions, SentinelOptions } from '../public.js';
import { FUNCTION, integer, invalidOption, type Rules, rule } from '../validate.js';

export const DEFAULTS = { name: 'mymaster', replicas: 2, sentinels: 3, downAfterMs: 5000 };
/** Shorter than Redis' three minutes, so that a failed attempt is repeated within the time limit of `settle`. */
const FAILOVER_TIMEOUT_MS = 15_000;

const NAME = rule(
  'a name without spaces, commas and quotes',
  (value) => typeof value === 'string' && /^[^\s,"']+$/.test(value),
);

// biome-ignore format: a table
const RULES: Rules<SentinelOptions & CommonOptions> = {
  ...COMMON_RULES,
  name:        NAME,
  replicas:    integer(0, 100),
  sentinels:   integer(1, 100),
  ports:       PORTS,
  quorum:      integer(1, 100),
  downAfterMs: integer(1000, 3_600_000),
  seed:        FUNCTION,
};

export function checkSentinelOptions(options: SentinelOptions & CommonOptions): void {
  checkStartOptions('startSentinel', options, RULES);
  const service = serviceOf(options);
  if (service !== null) throw invalidOption(`${describeNoSentinel(service)}. Use startServer() or startCluster().`);
  checkPortCount(
    options.ports,
    1 + (options.replicas ?? DEFAULTS.replicas) + (options.sentinels ?? DEFAULTS.sentinels),
  );
  if (options.isolation === 'process') throw invalidOption("startSentinel() does not support isolation: 'process'");
}

export interface Layout {
  /** The ports of the primary and its replicas. */
  readonly servers: readonly number[];
  readonly sentinels: readonly { readonly port: number; readonly id: string }[];
}

/** Returns the lines of the sentinel with this ID. They list every instance, so that nothing has to be discovered. */
export function sentinelLines(options: SentinelOptions, { servers, sentinels }: Layout, myId: string): string[] {
  const { name = DEFAULTS.name, downAfterMs = DEFAULTS.downAfterMs, password } = options;
  const { quorum = Math.floor(sentinels.length / 2) + 1 } = options;
  const [primary, ...replicas] = servers;
  const ownPassword = password === undefined ? undefined : quote(Buffer.from(password));
  const serverPassword = options.config?.requirepass ?? ownPassword;
  const lines = [
    `myid ${myId}`,
    `monitor ${name} ${HOST} ${primary} ${quorum}`,
    `down-after-milliseconds ${name} ${downAfterMs}`,
    `failover-timeout ${name} ${FAILOVER_TIMEOUT_MS}`,
    ...(serverPassword ? [`auth-pass ${name} ${serverPassword}`] : []),
    ...replicas.map((port) => `known-replica ${name} ${HOST} ${port}`),
    ...sentinels.filter(({ id }) => id !== myId).map(({ port, id }) => `known-sentinel ${name} ${HOST} ${port} ${id}`),
  ];
  const access = ownPassword === undefined ? [] : [`requirepass ${ownPassword}`];
  return [`bind ${HOST}`, ...access, ...lines.map((line) => `sentinel ${line}`)];
}
