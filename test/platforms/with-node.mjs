/**
 * Runs a command with another supported line of Node.js first on PATH. It comes from npm, and needs Linux on x64.
 *
 *    node test/platforms/with-node.mjs npm test                   the line changes with each commit
 *    SEXTET_NODE_LINE=24 node test/platforms/with-node.mjs npm test
 */
import { spawnSync } from 'node:child_process';
import { delimiter, dirname } from 'node:path';
import { rotationOf } from '../../scripts/rotation.mjs';
import { PROJECT } from '../support/programs.mjs';
import { nodeOfLine } from './npm-cache.mjs';

const LINES = ['20', '22', '24', '26'];

const line = process.env.SEXTET_NODE_LINE || LINES[rotationOf(PROJECT) % LINES.length];
const node = nodeOfLine(line);
const version = String(spawnSync(node, ['--version']).stdout).trim();
console.log(`Node.js ${version}. To repeat: SEXTET_NODE_LINE=${line}`);

const [program, ...args] = process.argv.slice(2);
const env = { ...process.env, PATH: `${dirname(node)}${delimiter}${process.env.PATH}` };
const { status, error } = spawnSync(program, args, { env, stdio: 'inherit' });
if (error) throw error;
process.exitCode = status ?? 1;
