/** Records the files here from redis-cli and redis-server 7.0: `node test/golden/cli/record.mjs`. */
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { startServer } from '../../support/launcher.mjs';
import { CASES, GOLDEN_PATH, runCase, SERVER_CONFIG } from './cases.mjs';
import { maskDocs } from '../../support/prose.mjs';

const server = await startServer({ kind: 'real', config: SERVER_CONFIG });
const results = CASES.map((testCase) => runCase(['redis-cli'], server.port, testCase));
const socket = connect(server.port, '127.0.0.1');
socket.write('AUTH secret\r\nCOMMAND DOCS set mset config\r\nQUIT\r\n');
const OK = '+OK\r\n'.length;
const docs = (await buffer(socket)).subarray(OK, -OK).toString();
writeFileSync(new URL('command-docs.resp', import.meta.url), maskDocs(docs));
await server.stop();
writeFileSync(GOLDEN_PATH, `${JSON.stringify(results, null, 2)}\n`);
