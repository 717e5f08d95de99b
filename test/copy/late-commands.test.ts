/** A command that is delayed on a connection of an earlier run must not take effect after those of the next run. */
import { expect, test } from 'vitest';
import { ended, runToEnd, startFollower, stopFollower, worldOf } from './scene.js';

/** Holds back what the tool sends to one side on its open connections. Returns the function that delivers it. */
function holdBack({ run }, side): () => void {
  const names = side.servers.map(({ name }) => name);
  const held = [...run.process.ends].map(({ peer }) => peer).filter((end) => names.includes(end?.party.name));
  expect(held.length).toBeGreaterThan(0);
  for (const end of held) end.pauseReading();
  return () => held.forEach((end) => void end.resumeReading());
}

/** Returns the value in the target, after the write of a killed follower has arrived behind that of the next one. */
async function writeLate(world): Promise<string> {
  const { source, target, driver } = world;
  await startFollower(world);
  let deliver = null;
  const { process } = world.run;
  const { onWrite } = process;
  process.onWrite = (to, bytes) => {
    onWrite(to, bytes);
    if (Buffer.from(bytes).includes('outdated')) deliver ??= holdBack(world, target);
  };
  source.run(['SET', 'key', 'outdated']);
  expect(await driver.passUntil(() => deliver !== null, 10_000, 1)).toBe(true);
  process.kill();
  source.run(['SET', 'key', 'current']);
  await startFollower(world);
  expect(await driver.passUntil(() => String(target.run(['GET', 'key'])) === 'current', 10_000)).toBe(true);
  deliver();
  await driver.pass(1000);
  return String(target.run(['GET', 'key']));
}

test.each(['single', 'cluster'])('a late write does not overwrite a newer one in a %s target', async (target) => {
  const world = worldOf({ target });
  expect(await writeLate(world)).toBe('current');
  expect((await stopFollower(world)).output).not.toContain('refuses CLIENT');
});

test.each(['SETNAME', 'LIST', 'KILL'])('without CLIENT %s it does, and the follower warns', async (name) => {
  const world = worldOf({ targetRules: `-client|${name.toLowerCase()}` });
  expect(await writeLate(world)).toBe('outdated');
  expect((await stopFollower(world)).output).toContain(`refuses CLIENT ${name}. Commands that an interrupted`);
});

test('the first run has no earlier connections to warn about', async () => {
  const world = worldOf({ targetRules: '-client' });
  await startFollower(world);
  expect((await stopFollower(world)).output).not.toContain('refuses CLIENT');
});

test("another copy's connections stay open", async () => {
  const world = worldOf();
  const other = world.target.primaries[0].openConsole();
  other.send(['CLIENT', 'SETNAME', 'sextet-copy-other-1']);
  await startFollower(world);
  expect(String(world.target.run(['CLIENT', 'LIST']))).toContain('name=sextet-copy-other-1 ');
});

test('the late CLIENT UNPAUSE of a stopped cutover does not end the hold of the next one', async () => {
  const world = worldOf();
  const { source, driver } = world;
  const { process, stop } = world.start({ mode: 'cutover' });
  let deliver = null;
  const { onWrite } = process;
  process.onWrite = (to, bytes) => {
    onWrite(to, bytes);
    const text = String(Buffer.from(bytes));
    if (/\nPAUSE\r\n\$\d+\r\n\d/.test(text)) world.sim.clock.after(0, () => process.deliver(() => stop.abort()));
    if (text.includes('UNPAUSE')) deliver ??= holdBack(world, source);
  };
  expect((await ended(world)).output).toContain('has not confirmed CLIENT UNPAUSE');
  expect((await runToEnd(world, { mode: 'cutover' })).end.outcome).toBe('verified');
  deliver();
  await driver.pass(1000);
  expect(String(source.run(['SET', 'late', '1']))).not.toBe('OK');
});
