/** Checks that `redis-cli -c` follows MOVED and ASK, and what a client without `-c` sees. */
import { expectSame } from '../../../support/checks.mjs';
import { withCluster, cli, typeInto } from '../../cluster/nodes.mjs';

/** Keys with this tag are in slot 12182, which the last of three primaries owns. */
const TAG = '{foo}';
const SLOT = '12182';

export function checkRedirects(checks, server) {
  return withCluster(server, async ([first, second, owner]) => {
    const at = ({ port }) => `127.0.0.1:${port}`;
    const notice = (node) => `-> Redirected to slot [${SLOT}] located at ${at(node)}`;
    const prints = async ({ port }, line, expected) =>
      expectSame(await cli(port, ...line.split(' ')), expected, `the output of ${line}`);
    const session = async ({ port }, lines, expected) =>
      expectSame((await typeInto(port, lines)).all.trimEnd(), expected.join('\n'), 'the output');

    await checks.check('without -c, MOVED names the slot and its owner', () =>
      prints(first, `get ${TAG}a`, `MOVED ${SLOT} ${at(owner)}`),
    );
    await checks.check('-c follows MOVED', async () => {
      await prints(first, `-c mset ${TAG}a moved ${TAG}b stays`, 'OK');
      await prints(owner, `get ${TAG}a`, 'moved');
    });
    await checks.check('-c stays on the node that MOVED has named', () =>
      session(second, [`get ${TAG}a`, 'cluster myid'], [notice(owner), 'moved', owner.id]),
    );
    await checks.check('-c follows MOVED in RESP3', () => prints(first, `-c -3 get ${TAG}b`, 'stays'));
    await checks.check('keys of two slots are refused', () =>
      prints(owner, `-c mget ${TAG}a bar`, "CROSSSLOT Keys in request don't hash to the same slot"),
    );
    await checks.check('without -c, ASK names the target of a migration', async () => {
      await prints(second, `cluster setslot ${SLOT} importing ${owner.id}`, 'OK');
      await prints(owner, `cluster setslot ${SLOT} migrating ${second.id}`, 'OK');
      await prints(owner, `migrate 127.0.0.1 ${second.port} ${TAG}a 0 10000`, 'OK');
      await prints(owner, `get ${TAG}a`, `ASK ${SLOT} ${at(second)}`);
    });
    await checks.check('-c follows MOVED and then ASK', () =>
      session(first, [`get ${TAG}a`], [notice(owner), notice(second), 'moved']),
    );
    await checks.check('ASKING lasts for one command', () =>
      session(owner, [`get ${TAG}a`, `get ${TAG}b`], [notice(second), 'moved', notice(owner), 'stays']),
    );
    await checks.check('-c writes a new key to the target', async () => {
      await prints(owner, `-c set ${TAG}c new`, 'OK');
      await prints(second, `cluster countkeysinslot ${SLOT}`, '2');
      await prints(owner, `cluster countkeysinslot ${SLOT}`, '1');
    });
  });
}
