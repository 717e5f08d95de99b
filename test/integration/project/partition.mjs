/** Stage 11 passes correct nodes behind a wrapper, reports their lost writes, and leaves no suspended process. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { PROJECT, serverCommand } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { run, withTempDir } from '../../conformance/cluster/nodes.mjs';
import { seed } from './seed.mjs';

const GRADER = [join(PROJECT, 'bin/sextet.js'), 'project', 'test', '--stage', '11'];
const REFERENCE = [process.execPath, join(PROJECT, 'project/solution/node.mjs')];
/** Starts the node in a process group of its own, and appends both PIDs to the file that its first argument names. */
const WRAPPER = `const [file, program, ...args] = process.argv.slice(1);
  const { pid } = child_process.spawn(program, args, { stdio: 'inherit', detached: true });
  fs.appendFileSync(file, process.pid + ' ' + pid + ' ');`;

const wrapped = (pidFile, command) => [process.execPath, '-e', WRAPPER, pidFile, ...command];

/** The states of the processes that have not ended. T means suspended. */
async function statesOf(pidFile) {
  if (!existsSync(pidFile)) return [];
  const pids = readFileSync(pidFile, 'utf8').trim().replaceAll(' ', ',');
  return (await run('ps', ['-o', 'stat=', '-p', pids])).out.match(/(?<=^\s*)[^Z\s]/gm) ?? [];
}

function expectEnded(pidFile) {
  const describe = () => `one of the processes ${readFileSync(pidFile, 'utf8')} remains`;
  return until(async () => (await statesOf(pidFile)).length === 0, { intervalMs: 200, describe });
}

/** @param {string} [kind] a server of the launcher. Default: the reference solution */
export function passesPartition(checks, kind) {
  return checks.check(`${kind ?? 'the reference solution'} passes stage 11 behind a wrapper`, () =>
    withTempDir(async (dir) => {
      const pidFile = join(dir, 'pids');
      const command = wrapped(pidFile, kind ? await serverCommand(kind) : REFERENCE);
      const { code, out, all } = await run(process.execPath, [...GRADER, '--', ...command], { limitMs: 300_000 });
      expect(code === 0, `exit code ${code}:\n${all}`);
      expectMatch(out, /^passed {2}11\./, 'the verdict');
      if (!kind) expectMatch(out, /lost:\n {2}SET .*\(acknowledged by A1?\).*Cluster permits this/s, 'the report');
      await expectEnded(pidFile);
      return out.split('\n')[0];
    }),
  );
}

/** Each link keeps its order, but a packet can overtake an earlier one on the other link between the same two nodes. */
export function passesWithLinkDelays(checks) {
  const from = '=> onPacket(cluster, packet, link),';
  const to = `=> {
    link.delayMs ??= [0, 50, 200, 400][Math.floor(Math.random() * 4)];
    setTimeout(onPacket, link.delayMs, cluster, packet, link);
  },`;
  return checks.check('the reference solution passes stage 11 with unequal link delays', () =>
    withTempDir(async (dir) => {
      const args = [...GRADER, '--', ...seed(dir, [['node', from, to]])];
      const { code, out, all } = await run(process.execPath, args, { limitMs: 300_000 });
      expect(code === 0, `exit code ${code}:\n${all}`);
      return out.split('\n')[0];
    }),
  );
}

export async function interruptedPartition(checks) {
  for (const signal of ['SIGINT', 'SIGKILL'])
    await checks.check(`${signal} to the grader leaves no suspended process`, () =>
      withTempDir(async (dir) => {
        const pidFile = join(dir, 'pids');
        const env = { ...process.env, TMPDIR: dir };
        const grader = spawn(process.execPath, [...GRADER, '--', ...wrapped(pidFile, REFERENCE)], { env });
        const exited = once(grader, 'exit');
        try {
          await until(async () => (await statesOf(pidFile)).includes('T'), { intervalMs: 200 });
        } finally {
          grader.kill(signal);
          await exited;
        }
        await expectEnded(pidFile);
      }),
    );
  await checks.check('on Windows, stage 11 says that it cannot run, and does not pass', async () => {
    const asWindows = "data:text/javascript,Object.defineProperty(process,'platform',{value:'win32'})";
    const { code, out, all } = await run(process.execPath, ['--import', asWindows, ...GRADER, '--', ...REFERENCE]);
    expectSame([code, out], [1, ''], 'the verdict');
    expectMatch(all, /Stage 11 cannot run on Windows/, 'the message');
  });
}
