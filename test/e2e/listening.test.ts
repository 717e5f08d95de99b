/** Tests listeners: the forms of `bind`, Unix sockets and their permissions, and the log lines for failures. */
import { mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { networkInterfaces, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, test } from 'vitest';
import type { Config } from '../../src/node/config/config.js';
import { type Listening, listenOn, listenOnPath } from '../../src/server/net/listeners.js';
import { stubOf } from '../support/command-runner.js';
import { freePort } from '../support/launcher.mjs';

const BACKLOG = 511;
/** Reserved for documentation (RFC 5737), so no host has it. */
const NOT_OURS = '192.0.2.1';

const open: Server[] = [];
const dir = mkdtempSync(join(tmpdir(), 'sextet-listening-'));

afterEach(async () => {
  await Promise.all(open.splice(0).map((server) => new Promise((resolve) => server.close(resolve))));
});

afterAll(() => rmSync(dir, { recursive: true, force: true }));

interface Outcome {
  readonly listening: Listening;
  readonly notes: string[];
}

async function listenTo(addresses: readonly string[], port: number): Promise<Outcome> {
  const notes: string[] = [];
  const listening = await listenOn(addresses, port, BACKLOG, createServer, (line) => notes.push(line));
  if (listening.ok) open.push(...listening.servers);
  return { listening, notes };
}

const placesOf = ({ listening }: Outcome): string[] =>
  listening.ok ? listening.servers.map((server) => (server.address() as { address: string }).address) : [];

describe('bind', () => {
  test('"bind *" listens on all IPv4 addresses', async () => {
    expect(placesOf(await listenTo(['*'], await freePort()))).toEqual(['0.0.0.0']);
  });

  const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ family }) => family === 'IPv6'));
  test.runIf(hasIpv6)('"bind * ::*" listens on both IPv4 and IPv6', async () => {
    expect(placesOf(await listenTo(['*', '-::*'], await freePort()))).toEqual(['0.0.0.0', '::']);
  });

  test('a host name is resolved to an IPv4 address', async () => {
    expect(placesOf(await listenTo(['localhost'], await freePort()))).toEqual(['127.0.0.1']);
  });

  test('an unavailable address with a "-" prefix is logged and skipped', async () => {
    const port = await freePort();
    const outcome = await listenTo([`-${NOT_OURS}`, '127.0.0.1'], port);
    expect(placesOf(outcome)).toEqual(['127.0.0.1']);
    const reason = 'bind: Cannot assign requested address';
    expect(outcome.notes).toEqual([
      `Warning: Could not create server TCP listening socket ${NOT_OURS}:${port}: ${reason}`,
    ]);
  });

  test('an unavailable address without a "-" prefix causes an error and closes the other listeners', async () => {
    const port = await freePort();
    const { listening } = await listenTo(['127.0.0.1', NOT_OURS], port);
    expect(listening).toEqual({ ok: false, line: `Failed listening on port ${port} (TCP), aborting.` });
    expect(placesOf(await listenTo(['127.0.0.1'], port))).toEqual(['127.0.0.1']); // released
  });

  test('listening fails if the port is in use, even if the address is optional', async () => {
    const port = await freePort();
    await listenTo(['127.0.0.1'], port);
    const { listening, notes } = await listenTo(['-127.0.0.1'], port);
    expect(listening.ok).toBe(false);
    const reason = 'bind: Address already in use';
    expect(notes).toEqual([`Warning: Could not create server TCP listening socket 127.0.0.1:${port}: ${reason}`]);
  });
});

describe.skipIf(process.platform === 'win32')('listening on a Unix socket', () => {
  async function listenToPath(unixsocket: string, unixsocketperm: number): Promise<Listening> {
    const config = stubOf<Config>('the configuration', {
      unixsocket,
      unixsocketperm,
      unixsocketgroup: '',
      tcpBacklog: BACKLOG,
    });
    const listening = await listenOnPath(config, createServer(), () => {});
    if (listening.ok) open.push(...listening.servers);
    return listening;
  }

  const rightsOf = (path: string): number => statSync(path).mode & 0o777;
  const umask = (): number => {
    const now = process.umask(0o022);
    process.umask(now);
    return now;
  };

  test('sets the file mode to unixsocketperm and leaves the umask unchanged', async () => {
    const before = umask();
    for (const rights of [0o700, 0o660, 0o777]) {
      const path = join(dir, `s${rights}`);
      expect((await listenToPath(path, rights)).ok).toBe(true);
      expect([rightsOf(path), umask()]).toEqual([rights, before]);
    }
  });

  test('uses the default file mode if unixsocketperm is 0', async () => {
    const path = join(dir, 'usual');
    await listenToPath(path, 0);
    expect(rightsOf(path)).toBe(0o777 & ~umask());
  });

  test('replaces a stale file at the socket path', async () => {
    const path = join(dir, 'left');
    writeFileSync(path, '');
    expect((await listenToPath(path, 0)).ok).toBe(true);
  });

  test('fails if the parent directory does not exist', async () => {
    expect(await listenToPath(join(dir, 'none', 's'), 0)).toEqual({
      ok: false,
      line: 'Failed opening Unix socket: bind: No such file or directory',
    });
  });

  test.runIf(process.platform === 'linux')(
    'rejects a path of 108 bytes or more, which would be truncated',
    async () => {
      const pathOf = (length: number): string => join(dir, 'p'.repeat(length - dir.length - 1));
      expect((await listenToPath(pathOf(107), 0o700)).ok).toBe(true);
      expect(await listenToPath(pathOf(108), 0o700)).toEqual({
        ok: false,
        line: 'Failed opening Unix socket: the path has 108 bytes, and the system allows fewer than 108',
      });
    },
  );

  test('does not replace a directory at the socket path', async () => {
    const path = join(dir, 'folder');
    mkdirSync(path);
    expect(await listenToPath(path, 0)).toEqual({
      ok: false,
      line: 'Failed opening Unix socket: bind: Address already in use',
    });
  });
});
