/**
 * Records how redis-server replies to raw byte streams, and whether it closes the connection.
 *
 *   node test/golden/streams/record.mjs        writes limits.txt and password.txt in this directory
 *
 *   ## title
 *   > PING\r\n{a*3}          one write; escapes: \r \n \t \\ \xNN, and {a*3} for aaa
 *     +PONG\r\n              the reply, indented by two spaces, with a line break after each \n
 *   closed                   or `open`: the state of the connection after 200 ms without traffic
 *
 * Write the titles and the input by hand. The reply lines are replaced.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { withServer } from '../../support/launcher.mjs';

const SILENCE_MS = 200;
const FILES = { limits: [], password: ['--requirepass', 'secret'] };

function bytesOf(text) {
  const plain = text.replace(/\{(.)\*(\d+)\}/g, (_, letter, count) => letter.repeat(Number(count)));
  const letters = { r: '\r', n: '\n', t: '\t', '\\': '\\' };
  const whole = plain.replace(/\\(x([0-9a-f]{2})|[rnt\\])/g, (_, code, hex) =>
    hex === undefined ? letters[code] : String.fromCharCode(Number.parseInt(hex, 16)),
  );
  return Buffer.from(whole, 'latin1');
}

function print(bytes) {
  const marks = { '\r': '\\r', '\n': '\\n\n', '\t': '\\t', '\\': '\\\\' };
  const hex = (c) => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`;
  const text = bytes.toString('latin1').replace(/[^\x20-\x5b\x5d-\x7e]/g, (c) => marks[c] ?? hex(c));
  const short = text.replace(/(.)\1{99,}/g, (run, letter) => `{${letter}*${run.length}}`);
  return short
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => `  ${line}`);
}

/** Sends the writes and returns the reply lines, followed by `open` or `closed`. */
function exchange(port, writes) {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    const heard = [];
    const end = (state) => {
      clearTimeout(timer);
      socket.destroy();
      resolve([...print(Buffer.concat(heard)), state]);
    };
    let timer = setTimeout(end, 5_000, 'open');
    const listen = () => {
      clearTimeout(timer);
      timer = setTimeout(end, SILENCE_MS, 'open');
    };
    socket.on('data', (bytes) => {
      heard.push(bytes);
      listen();
    });
    socket.on('error', () => {});
    socket.on('close', () => end('closed'));
    for (const bytes of writes) socket.write(bytes, listen);
  });
}

async function recordFile(name, options) {
  const path = new URL(`${name}.txt`, import.meta.url);
  await withServer({ kind: 'real', args: options }, async ({ port }) => {
    const given = readFileSync(path, 'utf8')
      .split('\n')
      .filter((line) => /^(##? |> )/.test(line));
    const filled = [];
    let writes = [];
    const answer = async () => {
      if (writes.length > 0) filled.push(...(await exchange(port, writes)));
      writes = [];
    };
    for (const line of given) {
      if (line.startsWith('> ')) writes.push(bytesOf(line.slice(2)));
      else await answer();
      filled.push(line);
    }
    await answer();
    writeFileSync(path, `${filled.join('\n')}\n`);
  });
}

for (const [name, options] of Object.entries(FILES)) await recordFile(name, options);
