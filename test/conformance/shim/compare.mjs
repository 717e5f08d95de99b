/**
 * Runs command lines with a real client and with the shim, against the client's own server. Compares the bytes sent,
 * stdout and the exit code. Also checks that the shim knows each option in the real client's help.
 *
 *   node test/conformance/shim/compare.mjs [--client real|valkey|redis8] [--cases 500] [--seed 1]
 */
import { execFile, execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { parseCommandLine } from '../../../scripts/command-line.mjs';
import { Checks, expect, expectSame } from '../../support/checks.mjs';
import { PROJECT, serverCommand, withServer } from '../../support/launcher.mjs';
import { FILES, fixedLines, generateLines } from './lines.mjs';

const { values } = parseCommandLine(import.meta.filename, {
  options: {
    client: { type: 'string', default: 'real' },
    cases: { type: 'string', default: '500' },
    seed: { type: 'string', default: '1' },
  },
});
const LIKE = { real: '', valkey: 'valkey:9', redis8: 'redis:8' };
const CONFIG = { 'maxmemory-policy': 'allkeys-lfu', 'lfu-decay-time': 0, 'repl-diskless-sync-delay': 0 };
const SETUP = `acl setuser alice on >p@ss ~* +@all, set string hello, set short é, set caf\xe9 bytes, rpush list a b c,
  hset hash f v, sadd set 1 2, zadd zset 1.5 m, xadd stream 1-1 f v, touch string short list hash set zset stream,
  select 1, set string other, rpush list other`;
/** The real client loads its help even if no user can ask for it, and counts databases that INFO lists anyway. */
const NEEDLESS_REQUEST = /^\*\d\r\n\$\d\r\n(COMMAND|CONFIG|INFO\r\n\$6\r\nSERVER)\r\n/;
const REPORT_LINE = /^(Biggest|hot key|Sampled|\d+ \w+ with) /;
const DEBUGGER_PROSE = /^(#|\(?Lua debugging|(quit|restart|help) +--|$)/;

const dir = mkdtempSync(join(tmpdir(), 'sextet-test-'));
const theirs = join(dirname((await serverCommand(values.client))[0]), 'redis-cli');
const ours = join(dir, 'bin/redis-cli');
const checks = new Checks();

function shell(program, text, variables = {}) {
  const env = { PATH: process.env.PATH, HOME: dir, TERM: 'dumb', SEXTET_LIKE: LIKE[values.client], ...variables };
  const options = { cwd: dir, env, encoding: 'latin1', timeout: 60_000 };
  return new Promise((resolve) => {
    execFile('sh', ['-c', `exec "$0" ${text}`, program], options, (error, stdout, stderr) =>
      resolve({ code: error?.code ?? error?.signal ?? 0, stdout, stderr }),
    ).stdin.end();
  });
}

/** Runs a client through a relay that records its requests. */
async function observe(program, line, port) {
  let sent = '';
  const relay = createServer({ noDelay: true }, (client) => {
    const server = connect({ port, host: '127.0.0.1', noDelay: true });
    client.on('data', (bytes) => (sent += bytes.toString('latin1')));
    client.on('error', () => server.destroy()).pipe(server);
    server.on('error', () => client.destroy()).pipe(client);
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  const { code, stdout } = await shell(program, line.text, { P: relay.address().port });
  relay.close();
  return { code, stdout: comparableOutput(stdout, line), sent: comparableRequests(sent, line) };
}

function comparableRequests(sent, { text, isMeasured }) {
  const withoutTlsProbe = text.includes('--insecure') ? sent.replace(/^PING\r\n/, '') : sent;
  const withoutPipeMarker = withoutTlsProbe.replace(/(?<=\r\nECHO\r\n).*/s, '');
  const requests = withoutPipeMarker.split(/(?=\*\d+\r\n\$)/).filter((one) => !NEEDLESS_REQUEST.test(one));
  const comparable = choosesPageSize(text) ? requests.map(withoutPageSize) : requests;
  return (isMeasured ? [...new Set(comparable)] : comparable).join('');
}

/** The shim scans in larger pages, unless the user has set their size or a pause between them. */
function choosesPageSize(text) {
  const interval = [...text.matchAll(/(?:^| )-i (\S+)/g)].at(-1)?.[1];
  return !text.includes('--count') && !(Number.parseFloat(interval) > 0);
}

function withoutPageSize(request) {
  const [, count, rest] = /^\*(\d+)(\r\n\$4\r\nSCAN\r\n.*)\$5\r\nCOUNT\r\n\$\d+\r\n\d+\r\n$/s.exec(request) ?? [];
  return count === undefined ? request : `*${count - 2}${rest}`;
}

/** Leaves out the sentences for people, which have our own wording. */
function comparableOutput(stdout, { text, isMeasured }) {
  const lines = stdout.split('\n');
  if (isMeasured) return stdout.replace(/\d+/g, '0').replace(/0[KM]/g, '0B').replace(/ +/g, ' ');
  if (/--(big|mem|hot)keys/.test(text)) return lines.filter((line) => REPORT_LINE.test(line)).sort();
  return text.includes('--ldb') ? lines.filter((line) => !DEBUGGER_PROSE.test(line)) : stdout;
}

async function checkOptions() {
  const help = async (program) =>
    (await shell(program, '--help')).stdout + (await shell(program, '--cluster help')).stdout;
  const listed = new Set((await help(theirs)).match(/(?<=^ +)--?\w[\w-]*/gm));
  const known = (await help(ours)).match(/(?<=^ {2}(-\w, )?)--?\w[\w-]*/gm);
  expect(listed.size > 50, 'the help of the real client lists too few options');
  const refused = [];
  for (const option of [...listed].filter((one) => !known.includes(one))) {
    const { stderr } = await shell(ours, `--cluster help ${option} 1`);
    if (stderr.includes(`${option} is not available; use `)) refused.push(option);
    else expectSame(stderr, '', option);
  }
  return `${listed.size - refused.length} of ${listed.size}; refused: ${refused.join(' ')}`;
}

try {
  execFileSync(process.execPath, [join(PROJECT, 'bin/sextet.js'), 'shims', dirname(ours)], { stdio: 'ignore' });
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(dir, name), text);
  await checks.check('each option is accepted, or refused with an alternative', checkOptions);
  await withServer({ kind: values.client, config: CONFIG }, async ({ port }, admin) => {
    for (const command of SETUP.split(/,\s+/))
      await admin.call(...command.split(' ').map((word) => Buffer.from(word, 'latin1')));
    await admin.call('AUTH', 'alice', 'p@ss');
    for (const line of [
      ...fixedLines(values.client),
      ...generateLines(values.client, Number(values.seed), Number(values.cases)),
    ]) {
      await admin.call('CONFIG', 'SET', 'requirepass', line.hasPassword ? 'secret' : '');
      await checks.check(line.text, async () => {
        const [found, expected] = [await observe(ours, line, port), await observe(theirs, line, port)];
        for (const part of Object.keys(found)) expectSame([found[part]], [expected[part]], part);
      });
    }
  });
} finally {
  rmSync(dir, { recursive: true });
}
checks.printSummary();
