import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { PROJECT, SEXTET_SERVER, startServer } from '../../support/launcher.mjs';

const BYTES = 160_000_000;

test.runIf(process.platform === 'linux')(
  'a huge reply arrives although macOS reports almost no free memory',
  async () => {
    const imitation = join(PROJECT, 'test/platforms/like-macos.cjs');
    const server = await startServer({ command: [process.execPath, '--require', imitation, SEXTET_SERVER, '{conf}'] });
    onTestFinished(() => server.stop());
    await callOnce(server.port, 'SETRANGE', 'big', BYTES - 1, 'x');
    expect((await callOnce(server.port, 'GET', 'big')).length).toBe(BYTES);
  },
);
