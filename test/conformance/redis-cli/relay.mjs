/** A relay that makes a correct server wrong, with rows of `CORRUPTIONS` in `faults.mjs`. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

/** Runs the callback with the URL of a relay to `port`. Each pattern must lie within one small write. */
export async function withRelay(port, corruptions, run) {
  const sockets = new Set();
  const relay = createServer((client) => {
    const server = connect({ host: '127.0.0.1', port });
    let request = '';
    const forward = (from, to, side) => {
      sockets.add(from.setNoDelay(true).setEncoding('latin1'));
      from.on('error', () => {}).on('close', () => to.end());
      from.on('data', (text) => {
        if (side === 'request') request = text;
        const rows = corruptions.filter((row) => side in row && (row.after?.test(request) ?? true));
        to.write(
          rows.reduce((changed, row) => changed.replace(...row[side]), text),
          'latin1',
        );
      });
    };
    forward(client, server, 'request');
    forward(server, client, 'reply');
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  try {
    return await run(`redis://127.0.0.1:${relay.address().port}`);
  } finally {
    for (const socket of sockets) socket.destroy();
    relay.close();
  }
}
