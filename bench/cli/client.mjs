/** Measures the CPU time of `redis-cli ping` through the shim, beside the smallest Node.js client. Needs bash. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROJECT } from '../../test/support/programs.mjs';
import { fixed, median } from '../numbers.mjs';

const CALLS = 10;
const SMALLEST_CLIENT = `const socket = require('node:net').connect(process.argv[2], '127.0.0.1');
socket.write('PING\\r\\n');
socket.on('data', (reply) => { process.stdout.write(reply); socket.destroy(); });`;

export async function measureClient({ rounds, start }, verdicts) {
  const server = await start('real');
  const { dir, port } = server;
  execFileSync(process.execPath, [join(PROJECT, 'bin/sextet.js'), 'shims', dir], { stdio: 'ignore' });
  writeFileSync(join(dir, 'smallest.cjs'), SMALLEST_CLIENT);
  const measure = () => ({
    ours: cpuMsOf(join(dir, 'redis-cli'), '-p', port, 'ping'),
    smallest: cpuMsOf(process.execPath, join(dir, 'smallest.cjs'), port),
  });
  measure(); // fills the code cache
  const pairs = Array.from({ length: rounds }, measure);
  await server.stop();
  const [ours, smallest] = ['ours', 'smallest'].map((side) => median(pairs.map((pair) => pair[side])));
  const ratio = median(pairs.map((pair) => pair.ours / pair.smallest));
  console.log(`\nCPU of redis-cli ping: ${fixed(ours, 1)} ms, the smallest Node.js client ${fixed(smallest, 1)} ms`);
  console.log(`  ratio ${fixed(ratio, 2)} ${verdicts.judge('redis-cli ping', '', ratio)}`);
  return { ours, smallest, ratio };
}

/** The last line of `times` has the user and system time of the shell's children. */
function cpuMsOf(...command) {
  // NODE_EXTRA_CA_CERTS adds the same time to both sides, which flatters the ratio.
  const env = { ...process.env, LC_ALL: 'C', NODE_EXTRA_CA_CERTS: undefined };
  const script = `for i in {1..${CALLS}}; do "$@"; done; times`;
  const output = execFileSync('bash', ['-ec', script, 'bash', ...command.map(String)], { env, encoding: 'utf8' });
  const [, user, system] = /0m([\d.]+)s 0m([\d.]+)s\n$/.exec(output);
  return ((Number(user) + Number(system)) * 1000) / CALLS;
}
