/** The sentinels of `sextet up --sentinel`: their ports, their configuration files and their readiness. */
import { randomBytes } from 'node:crypto';
import { GENERATED_HEADER } from '../../server/start/home.js';
import type { ClusterDescription, ClusterDirectory, Member } from '../directory/cluster-directory.js';
import type { Connection } from '../../client/connection.js';
import type { Progress } from './manager.js';
import { LOCALHOST } from '../ports.js';
import { defaultOf, inQuotes, linesOf, passwordIn, type Setting, withSettings } from '../redis-conf.js';
import { until } from '../../system/wait.js';
import { hasFlag, isStrayPrimary, readViews } from '../running/sentinel-views.js';
import { sentinelLines } from '../conf.js';
import { SENTINEL } from '../defaults.js';

export const PRIMARY_NAME = SENTINEL.name;
const POLLING = { everyMs: 15, atMostMs: 60_000 };

/** The directives given to `sextet up` that also apply to sentinels. */
const SHARED = /^(requirepass|user|bind|metrics-bind|protected-mode|loglevel|log-format|tls-.*)$/;

export function sentinelsOf({ members }: Pick<ClusterDescription, 'members'>): Member[] {
  return members.filter(({ isSentinel }) => isSentinel);
}

export function serversOf({ members }: Pick<ClusterDescription, 'members'>): Member[] {
  return members.filter(({ isSentinel }) => !isSentinel);
}

/** Returns the primary according to the file of the sentinel that knows of the latest failover. */
export function monitoredPrimaryOf(
  description: ClusterDescription,
  dir: Pick<ClusterDirectory, 'configOf'>,
): Member | undefined {
  const numberIn = (config: string, name: string) =>
    Number(new RegExp(`^sentinel ${name} (\\d+)`, 'm').exec(config)?.[1] ?? 0);
  const epochOf = (config: string) => numberIn(config, `config-epoch ${PRIMARY_NAME}`);
  const configs = sentinelsOf(description).flatMap((member) => dir.configOf(member) ?? []);
  const [latest = ''] = configs.sort((a, b) => epochOf(b) - epochOf(a));
  return serversOf(description).find(({ port }) => port === numberIn(latest, `monitor ${PRIMARY_NAME} ${LOCALHOST}`));
}

export function newSentinel(index: number): Omit<Member, 'port'> {
  return { name: `sentinel-${index + 1}`, isSentinel: true, id: randomBytes(20).toString('hex') };
}

/** Returns a sentinel's file with the current ports and password, and the settings that apply to a sentinel. */
export function sentinelConfig(
  member: Member,
  existing: string | null,
  previous: ClusterDescription | null,
  description: ClusterDescription,
  given: readonly Setting[],
  primary = serversOf(description)[0],
): { config: string; settings: Setting[] } {
  const settings = given.filter(([name]) => SHARED.test(name));
  const config =
    existing === null ? newConfig(member, description, primary) : withNewPorts(existing, previous, description);
  const hasNewPassword = settings.some(([name]) => name === 'requirepass' || name === 'user');
  if (!hasNewPassword) return { config, settings };
  const password = passwordIn(withSettings(config, settings));
  const lines = config.split('\n').filter((line) => !line.startsWith(`sentinel auth-pass ${PRIMARY_NAME} `));
  const login = password === '' ? '' : `sentinel auth-pass ${PRIMARY_NAME} ${inQuotes(password)}\n`;
  return { config: lines.join('\n') + login, settings };
}

function newConfig({ port }: Member, description: ClusterDescription, primary: Member | undefined): string {
  const servers = [...new Set([primary ?? [], serversOf(description)].flat().map((server) => server.port))];
  const group = { servers, sentinels: sentinelsOf(description) };
  return [GENERATED_HEADER, `port ${port}`, ...linesOf([defaultOf('bind')]), ...sentinelLines(group, port), ''].join(
    '\n',
  );
}

function withNewPorts(config: string, previous: ClusterDescription | null, { members }: ClusterDescription): string {
  const address = /^(sentinel (?:monitor|known-\w+) \S+ 127\.0\.0\.1 )(\d+)/gm;
  return config.replace(address, (_, head: string, port: string) => {
    const name = previous?.members.find((member) => member.port === Number(port))?.name;
    return `${head}${members.find((member) => member.name === name)?.port ?? port}`;
  });
}

/** A restarted primary would lose the writes that it accepts while the sentinels are about to replace it. */
const UNSETTLED = ['disconnected', 's_down', 'failover_in_progress'];

/**
 * Waits until each sentinel is connected to every instance, and a former primary has become a replica. Returns the
 * problems that remain.
 */
export async function whenMonitoring(
  sentinels: readonly { readonly name: string; readonly connection: Connection }[],
  { members }: ClusterDescription,
  progress: Progress,
): Promise<string[]> {
  for (const { name, connection } of sentinels) {
    const isReady = async (): Promise<true | null> => {
      const views = await readViews(connection);
      const instances = views.flatMap(({ primary, replicas, sentinels }) => [primary, ...replicas, ...sentinels]);
      const own = instances.filter((each) => members.some(({ port }) => String(port) === each.get('port')));
      if (
        own.every(
          (each) => each.get('runid') !== '' && !UNSETTLED.some((flag) => hasFlag(each, flag)) && !isStrayPrimary(each),
        )
      )
        return true;
      progress.step('waiting for the sentinels to connect');
      return null;
    };
    if (!(await until(isReady, POLLING)))
      return [`${name} cannot connect to all nodes. See its node.log for the reason.`];
  }
  return [];
}
