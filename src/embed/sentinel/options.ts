/** The options of `startSentinel`, and the sentinel.conf lines that they stand for. */
import { describeNoSentinel, serviceOf } from '../like.js';
import { checkPortCount, checkStartOptions, COMMON_RULES, PORTS } from '../options.js';
import { HOST } from '../ports.js';
import type { CommonOptions, SentinelOptions } from '../public.js';
import { FUNCTION, integer, invalidOption, type Rules, rule } from '../validate.js';
import { passwordSettings, type SentinelGroup, sentinelLines } from '../../deploy/conf.js';
import { SENTINEL } from '../../deploy/defaults.js';
import { linesOf } from '../../deploy/redis-conf.js';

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
    1 + (options.replicas ?? SENTINEL.replicas) + (options.sentinels ?? SENTINEL.sentinels),
  );
  if (options.isolation === 'process') throw invalidOption("startSentinel() does not support isolation: 'process'");
}

/** Returns the lines of the sentinel on `port`. */
export function sentinelConfigOf(
  options: SentinelOptions,
  layout: Pick<SentinelGroup, 'servers' | 'sentinels'>,
  port: number,
): string[] {
  const { name = SENTINEL.name, quorum, downAfterMs, password = null } = options;
  const own = passwordSettings(password);
  const serverPassword = options.config?.requirepass ?? own[0]?.[1];
  return [
    ...linesOf([['bind', HOST], ...own]),
    ...sentinelLines({ ...layout, name, quorum, downAfterMs }, port),
    ...(serverPassword ? [`sentinel auth-pass ${name} ${serverPassword}`] : []),
  ];
}
