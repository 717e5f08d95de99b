/**
 * Replays a golden file against a complete node, including the dispatcher, clients and configuration.
 *
 *   playOnNode('server');
 */
import { describe, expect, test } from 'vitest';
import { type GoldenCase, readGolden } from './golden-file.js';
import { TestNode } from './test-node.js';
import { normalizeReply } from './play-golden.js';

export function playOnNode(group: string, ...conf: readonly string[]): void {
  describe(`replies match Redis: ${group}`, () => {
    test.each(readGolden(group).map((golden) => [golden.title, golden] as const))('%s', (_, golden) => {
      playCase(golden, conf);
    });
  });
}

function playCase(golden: GoldenCase, conf: readonly string[]): void {
  const server = new TestNode('save ""', 'enable-debug-command yes', ...conf);
  const client = server.connect();
  for (const step of golden.steps) {
    if (step.kind === 'resp') client.run('HELLO', `${step.version}`);
    else if (step.kind === 'wait') server.advance(step.ms);
    else if (step.kind === 'config') expect(client.run('CONFIG', 'SET', step.name, step.value)).toBe('+OK\r\n');
    else {
      const reply = client.runBytes(step.args);
      const label = `line ${step.line}: ${step.text}`;
      if (step.compare !== 'none')
        expect(normalizeReply(reply, step.compare), label).toEqual(normalizeReply(step.reply, step.compare));
    }
  }
}
