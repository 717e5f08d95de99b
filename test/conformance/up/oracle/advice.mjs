/** Runs each command that `up` quotes, and checks its effect. Advice that has no row here fails the test. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, expectMatch, expectSame } from '../../../support/checks.mjs';
import { run } from '../../cluster/nodes.mjs';

const QUOTED = /"(?:[^"\n]*sextet(?:\.js)? |(?=redis-cli ))([^"\n]+)"/g;

/** Runs the command as it was printed, so it must name the directory itself. */
async function type({ ours, log }, ...args) {
  const { code, all } = await run(process.execPath, [ours.deployment.program, ...args], { cwd: dirname(ours.dir) });
  log(`sextet ${args.join(' ')}\n${all}`);
  expect(code === 0, `the advice "sextet ${args.join(' ')}" exited with ${code}:\n${all}`);
  return all;
}

const ADVICE = {
  /** The rounds themselves run `down`. */
  down() {},

  async copy(pair, [path, ...options]) {
    const before = await pair.readable(pair.ours);
    await type(pair, 'copy', path, ...options);
    expectMatch(await pair.ours.sextet('copy', path, '--skip'), /Copied 0 keys/, `the cluster lacks keys of ${path}`);
    expectSame(await pair.readable(pair.ours, before), before, 'the keys from before the copy');
    pair.flushed.clear(); // the file may be older than the flush
  },

  async 'remove-node'(pair, args) {
    const { ours, redis } = pair;
    const name = args.find((arg) => ours.ports.has(arg));
    expect(!ours.members.has(name), `up advises to remove ${name}, which is a member`);
    // After a kill, the node loads a snapshot from its time as a member. The command then gives further advice.
    if (Number(await ours.call(name, 'DBSIZE')) > 0) {
      expect(Number(await redis.call(name, 'DBSIZE')) > 0, `${name} has keys, but not with Redis`);
      const refusal = await type(pair, 'remove-node', ...args).catch(String);
      expectMatch(refusal, new RegExp(`send FLUSHALL to port ${ours.ports.get(name)} `), `${name} has keys`);
      await ours.call(name, 'FLUSHALL');
    }
    await type(pair, 'remove-node', ...args);
    expect(!existsSync(join(ours.dir, name)), `${name} still has its directory`);
    ours.ports.delete(name);
    await redis.discard(name);
  },
};

export async function followAdvice(pair, output) {
  for (const quoted of new Set([...output.matchAll(QUOTED)].map((match) => match[1]))) {
    const [command, ...args] = quoted.split(' ');
    expect(command in ADVICE, `The test cannot follow the advice "${quoted}":\n${output}`);
    await ADVICE[command](pair, args);
  }
}
