/**
 * Records COMMAND INFO and COMMAND DOCS from redis-server for every command that sextet has.
 *
 *   npx tsx test/golden/commands/record.ts
 */
import { writeFileSync } from 'node:fs';
import { withServer } from '../../support/launcher.mjs';
import { docsLine, infoLine, SORTED } from './described.js';
import { type RawReply, readRawReply } from '../../commands/raw-reply.js';

const HERE = new URL('./', import.meta.url);

const options = { kind: 'real', config: { 'enable-debug-command': 'yes' } } as const;
await withServer(options, async (_, client) => {
  const ask = async (line: string): Promise<RawReply> => readRawReply(await client.inline(line));
  for (const resp of [2, 3]) {
    await ask(`HELLO ${resp}`);
    const info: string[] = [];
    const docs: string[] = [];
    for (const { name } of SORTED) {
      info.push(infoLine((await ask(`COMMAND INFO ${name}`)).parts[0]!));
      docs.push(docsLine(name, (await ask(`COMMAND DOCS ${name}`)).parts[1]!));
    }
    writeFileSync(new URL(`info.resp${resp}.txt`, HERE), `${info.join('\n')}\n`);
    writeFileSync(new URL(`docs.resp${resp}.txt`, HERE), `${docs.join('\n')}\n`);
  }
  client.close();
});
