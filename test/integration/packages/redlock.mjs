/** Checks Redlock, where a lock needs a majority of three servers. The checks stop the servers one by one. */
import { expectSame } from '../../support/checks.mjs';
import { connect, ports, runChecks } from './job.mjs';
import { requirePackage } from './install.mjs';

const Redlock = requirePackage('redlock');

const LOCK_MS = 60_000;
const WRITERS = 8;
const ROUNDS = 5;

/** Commands to a stopped server fail immediately. */
const allServers = () => ports.map((port) => connect({ retryStrategy: null }, port));

function locksmith(options = {}) {
  const redlock = new Redlock(allServers(), { retryCount: 0, ...options });
  redlock.on('clientError', () => {}); // errors from the stopped server
  return redlock;
}

const refused = (lock) => lock.then(() => 'granted').catch(({ name }) => name);

async function turnOff(port) {
  await connect({ retryStrategy: null }, port)
    .shutdown('NOSAVE')
    .catch(() => {}); // SHUTDOWN does not reply
}

/** The writers do a read-modify-write, so only the lock prevents lost updates. */
async function oneAtATime() {
  const client = connect();
  const write = async () => {
    const redlock = locksmith({ retryCount: -1, retryDelay: 20 });
    for (let round = 0; round < ROUNDS; round++) {
      const lock = await redlock.lock('lock:sum', LOCK_MS);
      const sum = Number(await client.get('sum'));
      await client.set('sum', sum + 1);
      await lock.unlock();
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write));
  expectSame(await client.get('sum'), String(WRITERS * ROUNDS), 'sum');
}

async function oneIsGone() {
  const [one, other] = [locksmith(), locksmith()];
  const before = await one.lock('lock:before', LOCK_MS);
  await turnOff(ports[2]);
  expectSame(await refused(other.lock('lock:before', LOCK_MS)), 'LockError', 'a lock acquired before the shutdown');
  await (await before.extend(LOCK_MS)).unlock();
  const lock = await other.lock('lock:before', LOCK_MS);
  expectSame(await refused(one.lock('lock:before', LOCK_MS)), 'LockError', 'a lock held by another client');
  await lock.unlock();
}

async function twoAreGone() {
  await turnOff(ports[1]);
  expectSame(await refused(locksmith().lock('lock:after', LOCK_MS)), 'LockError', 'a lock with one server left');
  expectSame(await connect().exists('lock:after'), 0, 'the leftover lock key');
}

await runChecks({
  [`Redlock: ${WRITERS} writers hold a lock one at a time`]: oneAtATime,
  'Redlock: locks work with one of three servers down': oneIsGone,
  'Redlock: no lock is granted with two servers down': twoAreGone,
});
