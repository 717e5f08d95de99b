/** Misbehaves as its first argument says. It has a child, and writes both pids to the second argument. */
import { spawn } from 'node:child_process';
import { writeFileSync, writeSync } from 'node:fs';
import { run } from '../../../project/starter/js/runtime.mjs';

const [fault, pidFile] = process.argv.slice(2);
writeFileSync(pidFile, `${process.pid} ${spawn('sleep', ['300']).pid}`);
process.on('SIGTERM', () => {});
writeSync(1, 'started \x1b[2J\n');

const flood = () => process.stdout.write('x'.repeat(1 << 16), () => setImmediate(flood));

function onCommand() {
  if (fault === 'crash') throw new Error('a bug in the node');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300_000);
}

if (fault === 'flood') flood();
else if (fault !== 'never-listens') run(() => ({ onCommand, onPacket() {}, onTick() {} }));
