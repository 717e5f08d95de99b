/** The life of a cluster. Each program gets nodes of its own, and their records must be equal. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { certify, makeAuthority } from '../../../src/deploy/tls/certificates.ts';
import { freePort } from '../../support/launcher.mjs';

/** A key in slot 0. */
const FIRST = '{06S}';
/** redis-cli checks a new cluster before all nodes know the roles, so its list of nodes varies. */
const CREATED = /^(>>>|\[|Master|Primary|Adding|Waiting)/;

export async function hosts(trial) {
  const members = [1, 1, 2, 2, 3, 3, 4, 4]
    .map((n) => `127.0.0.${n}`)
    .map((host) => ({
      client: { host },
      config: { bind: host, 'bind-source-addr': host, 'protected-mode': 'no', 'cluster-allow-replica-migration': 'no' },
    }));
  const nodes = await trial.start(members);
  const [six, [primary, replica]] = [nodes.slice(0, 6), nodes.slice(6)];
  const [a] = six;
  await trial.step(`--cluster create --cluster-replicas 1 ${six.map(({ at }) => at).join(' ')}`, {
    answers: ['yes'],
    only: CREATED,
  });
  await trial.snapshot(six);
  for (let i = 0; i < 25; i++) await a.call('SET', FIRST + i, i);
  await a.call('FUNCTION', 'LOAD', "#!lua name=l\nredis.register_function('f', function() return 7 end)");
  await trial.step(`--cluster add-node ${primary.at} ${a.at}`);
  await trial.snapshot([...six, primary]);
  trial.record.push(await primary.call('FCALL', 'f', 0));
  await trial.step(`--cluster add-node ${replica.at} ${six[3].at} --cluster-slave`);
  await trial.snapshot();
  await trial.step(`--cluster reshard ${a.at} --cluster-pipeline 7`, { answers: [20, primary.id, 'all', 'yes'] });
  await trial.snapshot();
  const weights = `${primary.id}=0 ${a.id}=1.002 ${six[2].id}=1.0007`;
  await trial.step(`--cluster rebalance ${a.at} --cluster-weight ${weights}`, { only: /^(>>>|\[)/ });
  for (const { id } of [replica, primary]) await trial.step(`--cluster del-node ${a.at} ${id}`);
  await trial.step(`--cluster check ${a.at}`, { only: /^\[/ });
}

async function createAndMove(trial, nodes, flags, env = {}) {
  const [a, b] = nodes;
  const create = `--cluster create ${nodes.map(({ at }) => at).join(' ')} ${flags}`;
  await trial.step(create, { env: { ...env, REDISCLI_CLUSTER_YES: '1' } });
  await trial.snapshot();
  await a.call('SET', FIRST, 1);
  const move = `--cluster-from ${a.id} --cluster-to ${b.id} --cluster-slots 3 --cluster-yes --cluster-timeout 9000`;
  await trial.step(`${flags} --cluster reshard ${a.at} ${move}`, { env });
  await trial.snapshot();
  await trial.step(`--cluster call ${flags} ${a.at} get ${FIRST}`, { env });
}

export async function passwords(trial) {
  const config = { requirepass: 'secret', masterauth: 'secret', user: 'ops on >other ~* +@all' };
  const nodes = await trial.start(3, { config, login: ['secret'] });
  await trial.step(`--cluster check ${nodes[0].at}`);
  await trial.step(`--cluster check ${nodes[0].at} -a wrong`, { only: /OK/ });
  await createAndMove(trial, nodes, '--user ops', { REDISCLI_AUTH: 'other' });
  await trial.step(`--cluster info -a secret ${nodes[0].at}`);
}

let certificates;

function makeCertificates() {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-test-'));
  process.once('exit', () => rmSync(dir, { recursive: true }));
  const authority = makeAuthority('test', Date.now(), 1);
  const { certificate, key } = certify(authority, 'node', ['127.0.0.1'], Date.now(), 1);
  const pem = { ca: authority.certificate, cert: certificate, key };
  for (const [name, content] of Object.entries(pem)) writeFileSync(join(dir, name), content);
  return { dir, pem };
}

export async function tls(trial) {
  certificates ??= makeCertificates();
  const [ca, cert, key] = ['ca', 'cert', 'key'].map((name) => join(certificates.dir, name));
  const config = {
    port: 0,
    'tls-cluster': 'yes',
    'tls-ca-cert-file': ca,
    'tls-cert-file': cert,
    'tls-key-file': key,
    requirepass: 'secret',
  };
  const ports = [await freePort(), await freePort(), await freePort()];
  const members = ports.map((port) => ({ port, config: { 'tls-port': port } }));
  const nodes = await trial.start(members, { config, login: ['secret'], client: { tls: certificates.pem } });
  await createAndMove(trial, nodes, `--tls --cert ${cert} --key ${key} --cacert ${ca} -a secret --no-auth-warning`);
}
