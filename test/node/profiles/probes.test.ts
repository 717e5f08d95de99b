/** Runs the probes of test/golden/probes on a node, and compares their results with those of the real servers. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { CONFIG, PROBES, probedServer } from '../../golden/probes/probes.mjs';
import { nodeOn, TestConnection, TestHost } from '../../support/test-node.js';

const RECORDED = JSON.parse(readFileSync(new URL('../../golden/probes/recorded.json', import.meta.url), 'utf8'));

function start(config) {
  const host = new TestHost();
  host.files.write(CONFIG.aclfile, Buffer.alloc(0));
  // Time has to pass within a command, so that a script becomes busy and a command counts as slow.
  if (Object.keys(config).some((name) => name.endsWith('-threshold'))) host.clockReadMicros = 1000;
  const node = nodeOn(host, ['save ""', ...Object.entries(config).map((directive) => directive.join(' '))]);
  if (node.config.clusterEnabled) expect(node.join()).toBeNull();
  node.start();
  let connections = 0;

  async function until(condition) {
    for (let ms = 0; !(await condition()); ms += 50) {
      expect(ms, 'the virtual time that the probe has waited').toBeLessThan(5000);
      host.advance(50);
    }
  }

  function open() {
    const connection = new TestConnection({ node, host }, `127.0.0.1:${50_000 + connections}`, connections++);
    connection.client = node.accept(connection);
    const write = (text) => connection.send(Buffer.from(text));
    async function receive(marker) {
      let received = '';
      await until(() => (received += connection.take()).includes(marker));
      return received;
    }
    return {
      write,
      readUntil: async (marker) => (await receive(marker)).split(marker)[0],
      request(text) {
        write(text);
        return receive('\r\n');
      },
    };
  }

  return probedServer(open, until);
}

describe.each(Object.keys(RECORDED))('%s matches its real server', (compat) => {
  for (const [title, probe, config] of PROBES)
    test(title, async () => {
      expect(await probe(await start({ compat, ...CONFIG, ...config }))).toEqual(RECORDED[compat][title]);
    });
});
