/**
 * Copies sample data between every pair of servers, standalone and cluster. Each copy is checked with ordinary read
 * commands, and by `sextet compare`.
 *
 *   --servers a,b     Default: ours,real,valkey,redis8. `redis6` is the program in SEXTET_REDIS6_SERVER
 *   --pairs a:b,c:d   only the pairs with these servers as source and target
 *   --scan            reads with SCAN and DUMP
 *   --huge            adds values of 5 MB
 */
import { parseArgs } from 'node:util';
import { Checks, expect } from '../../support/checks.mjs';
import { differences, readAll, seed } from './data.mjs';
import { ask, runCli, startDeployment } from './deployments.mjs';

const { values: options } = parseArgs({
  options: {
    servers: { type: 'string', default: 'ours,real,valkey,redis8' },
    pairs: { type: 'string' },
    scan: { type: 'boolean' },
    huge: { type: 'boolean' },
  },
});

const SERVERS = {
  ours: { server: { kind: 'ours' } },
  real: { server: { kind: 'real' } },
  valkey: { server: { kind: 'valkey' }, hasFieldTtls: true },
  redis8: { server: { kind: 'redis8' }, hasFieldTtls: true },
  redis6: { server: { kind: 'real', command: [process.env.SEXTET_REDIS6_SERVER, '{conf}'] }, isOld: true },
};

async function start(name, primaries) {
  const deployment = await startDeployment(SERVERS[name].server, { primaries });
  return {
    ...SERVERS[name],
    ...deployment,
    name,
    contents: {},
    client: deployment.connect(),
    title: `${name} ${primaries > 0 ? 'cluster' : 'standalone'}`,
  };
}

/** Returns what is wrong, or null. A target must name exactly what it cannot hold. */
async function check(source, target) {
  for (const server of target.servers) {
    await ask(server, 'FLUSHALL');
    if (!target.isOld) await ask(server, 'FUNCTION', 'FLUSH');
  }
  const lost =
    source.hasFieldTtls && !target.hasFieldTtls
      ? ['fields', ...(options.huge ? ['huge hash'] : []), 'many fields']
      : [];
  const problems = lost.length + (target.isOld && !source.isOld ? 1 : 0);
  const copy = await runCli('copy', source.address, target.address, ...(options.scan ? ['--scan'] : []));
  if (copy.code !== Math.min(problems, 1) || copy.output.split('Not copied').length - 1 !== problems)
    return copy.output;
  const features = {
    hasCounters: !source.isOld && !target.isOld,
    hasFieldTtls: source.hasFieldTtls && target.hasFieldTtls,
  };
  const expected = (source.contents[JSON.stringify(features)] ??= await readAll(source.client, features));
  const different = differences(expected, await readAll(target.client, features));
  if (String(different) !== String(lost)) return `these differ: ${different}`;
  const compare = await runCli('compare', source.address, target.address, '--rechecks', '0');
  return compare.output.includes(problems > 0 ? `: ${problems} difference` : ': equal') ? null : compare.output;
}

const sides = options.servers.split(',').flatMap((name) => [0, 3].map((primaries) => [name, primaries]));
const isSelected = (source, target) => options.pairs?.split(',').includes(`${source}:${target}`) ?? true;
const targets = [];
for (const side of sides) if (sides.some(([source]) => isSelected(source, side[0]))) targets.push(await start(...side));
const checks = new Checks();
for (const side of sides) {
  if (!targets.some(({ name }) => isSelected(side[0], name))) continue;
  const source = await start(...side);
  await seed(source.client, { hasFunctions: !source.isOld, hasFieldTtls: source.hasFieldTtls, huge: options.huge });
  for (const target of targets) {
    if (!isSelected(source.name, target.name)) continue;
    await checks.check(`${source.title} to ${target.title}`, async () => {
      const failure = await check(source, target);
      expect(failure === null, failure);
    });
  }
  source.client.disconnect();
  await source.stop();
}
for (const { client } of targets) client.disconnect();
await Promise.all(targets.map((target) => target.stop()));
checks.printSummary();
