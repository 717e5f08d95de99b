/**
 * Checks that the launcher starts sextet and each reference server, and that they reply in RESP2 and RESP3.
 *
 *   node test/conformance/servers.mjs
 */
import assert from 'node:assert/strict';
import { Checks } from '../support/checks.mjs';
import { withServer } from '../support/launcher.mjs';
import { REFERENCE_SERVERS } from '../support/programs.mjs';

const ALL_BYTES = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));

async function checkServer({ kind }, client) {
  const info = await client.call('INFO', 'server');
  const version = (/^valkey_version:(\S+)/m.exec(info) ?? /^redis_version:(\S+)/m.exec(info))[1];
  if (kind !== 'ours') assert.equal(version, REFERENCE_SERVERS[kind].version);
  assert.equal(await client.call('HSET', 'h', 'f', ALL_BYTES), 1);
  for (const [protocol, header] of Object.entries({ 2: '*2', 3: '%1' })) {
    await client.call('HELLO', protocol);
    assert.equal((await client.callRaw('HGETALL', 'h')).toString('latin1', 0, 2), header);
    assert.deepEqual(await client.call('HGETALL', 'h'), ['f', ALL_BYTES.toString('latin1')]);
  }
  return version;
}

const checks = new Checks();
for (const kind of ['ours', ...Object.keys(REFERENCE_SERVERS)])
  await checks.check(`${kind} starts and replies`, () => withServer({ kind }, checkServer));
checks.printSummary();
