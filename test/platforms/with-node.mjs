/**
 * Runs a command with another supported line of Node.js first on PATH. It comes from npm, and needs Linux on x64.
 *
 *    node test/platforms/with-node.mjs 24 npm test
 */
import { spawnSync } from 'node:child_process';
import { delimiter, dirname } from 'node:path';
import { nodeOfLine } from './npm-cache.mjs';

const [line, program, ...args] = process.argv.slice(2);
const node = nodeOfLine(line);
console.log(`Node.js ${String(spawnSync(node, ['--version']).stdout).trim()}`);

const env = { ...process.env, PATH: `${dirname(node)}${delimiter}${process.env.PATH}` };
const { status, error } = spawnSync(program, args, { env, stdio: 'inherit' });
if (error) throw error;
process.exitCode = status ?? 1;
