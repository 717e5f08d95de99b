/** Checks that `redis-cli -c` follows MOVED and ASK, and what a client without `-c` sees. */
import { expectSame } from '../../../support/checks.mjs';
import { cli, typeInto } from '../../cluster/nodes.mjs';
import { formPrimaries } from '../cluster.mjs';
import { settingUp } from '../problems.mjs';

/** Keys with this tag are in slot 12182, which the last of three primaries owns. */
const TAG = '{foo}';
const SLOT = '12182';
/** Keys outside of the first node's slots. Only the first pair of braces is a tag, and only if it is not empty. */
const SLOTS = { [`${TAG}a`]: SLOT, 'a{foo}{bar}': SLOT, 'foo{}{bar}': 8363, 123456789: 12739 };

export const REDIRECTS = {
  name: 'redirects',
  about: '-c with MOVED and ASK',
  nodeCount: 3,
  setUp: formPrimaries,
  suite: checkRedirects,
};

const at = ({ port }) => `127.0.0.1:${port}`;
const notice = (node) => `-> Redirected to slot [${SLOT}] located at ${at(node)}`;
const prints = async ({ port }, line, expected) =>
  expectSame(await cli(port, ...line.split(' ')), expected, `the output of ${line}`);
const session = async ({ port }, lines, expected) =>
  expectSame((await typeInto(port, lines)).all.trimEnd(), expected.join('\n'), 'the output');

async function checkRedirects(checks, nodes) {
  await checks.check('without -c, MOVED names the slot and its owner', async () => {
    for (const [key, slot] of Object.entries(SLOTS))
      await prints(nodes[0], `set ${key} lost`, `MOVED ${slot} ${at(nodes[Math.floor(slot / 5462)])}`);
    for (const [key, slot] of Object.entries(SLOTS)) await prints(nodes[0], `cluster keyslot ${key}`, String(slot));
    await prints(nodes[0], 'dbsize', '0');
  });
  const [first, second, owner] = nodes;
  const written = await checks.check('-c follows MOVED', async () => {
    await prints(first, `-c set ${TAG}a moved`, 'OK');
    await prints(second, `-c set ${TAG}b stays`, 'OK');
    await prints(owner, `get ${TAG}a`, 'moved');
  });
  await checks.check(
    '-c stays on the node that MOVED has named',
    () => session(second, [`get ${TAG}a`, 'cluster myid'], [notice(owner), 'moved', owner.id]),
    written,
  );
  await checks.check('-c follows MOVED in RESP3', () => prints(first, `-c -3 get ${TAG}b`, 'stays'), written);
  await checks.check('keys of two slots are refused', async () => {
    await prints(owner, `--csv mget ${TAG}x ${TAG}y`, 'NULL,NULL');
    for (const other of ['bar', '123456789'])
      await prints(owner, `-c mget ${TAG}a ${other}`, "CROSSSLOT Keys in request don't hash to the same slot");
  });
  const migrating = await checks.check(
    'without -c, ASK names the target of a migration',
    async () => {
      await settingUp(async () => {
        await prints(second, `cluster setslot ${SLOT} importing ${owner.id}`, 'OK');
        await prints(owner, `cluster setslot ${SLOT} migrating ${second.id}`, 'OK');
        await prints(owner, `migrate 127.0.0.1 ${second.port} ${TAG}a 0 10000`, 'OK');
      });
      await prints(owner, `get ${TAG}a`, `ASK ${SLOT} ${at(second)}`);
    },
    written,
  );
  const duringMigration = (name, run) => checks.check(name, run, migrating);
  await duringMigration('-c follows MOVED and then ASK', () =>
    session(first, [`get ${TAG}a`], [notice(owner), notice(second), 'moved']),
  );
  await duringMigration('ASKING lasts for one command', () =>
    session(owner, [`get ${TAG}a`, `get ${TAG}b`], [notice(second), 'moved', notice(owner), 'stays']),
  );
  await duringMigration('-c writes a new key to the target', async () => {
    await prints(owner, `-c set ${TAG}c new`, 'OK');
    await prints(second, `cluster countkeysinslot ${SLOT}`, '2');
    await prints(owner, `cluster countkeysinslot ${SLOT}`, '1');
  });
}
