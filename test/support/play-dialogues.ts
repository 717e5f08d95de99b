/**
 * Replays a dialogue file against a complete node. Each case is one test, and each step is one assertion.
 *
 *   playDialogues('pubsub');
 */
import { describe, expect, test } from 'vitest';
import { type Dialogue, type DialogueStep, readDialogues } from './dialogue-file.js';
import { TestNode, type TestConnection } from './test-node.js';
import { maskHelp } from './prose.mjs';

export function playDialogues(group: string): void {
  describe(`multi-client output matches Redis: ${group}`, () => {
    test.each(readDialogues(group).map((dialogue) => [dialogue.title, dialogue] as const))('%s', (_, dialogue) => {
      play(dialogue);
    });
  });
}

function play(dialogue: Dialogue): void {
  const server = new TestNode('save ""', 'enable-debug-command yes');
  const admin = server.connect();
  const clients = new Map<string, TestConnection>();
  const ids = new Map<string, string>();
  const clientOf = (clientName: string): TestConnection => {
    let client = clients.get(clientName);
    if (client === undefined) clients.set(clientName, (client = server.connect()));
    if (!ids.has(clientName)) ids.set(clientName, String(client.client?.id));
    return client;
  };
  const withId = (arg: Buffer): Buffer | string => {
    const name = /^\{([A-Z])\}$/.exec(arg.toString('latin1'))?.[1];
    if (name === undefined) return arg;
    clientOf(name);
    return ids.get(name) ?? arg;
  };
  for (const step of dialogue.steps) {
    if (step.kind === 'wait') server.advance(step.ms);
    else if (step.kind === 'config') expect(admin.run('CONFIG', 'SET', step.name, step.value)).toBe('+OK\r\n');
    else if (step.kind === 'resp') clientOf(step.clientName).run('HELLO', step.version);
    else if (step.kind === 'leave') leave(server, clients, step.clientName);
    else clientOf(step.clientName).sendCommand(step.args.map(withId));
    for (const [clientName, text] of step.output)
      step.output.set(
        clientName,
        text.replace(/\{([A-Z])\}/g, (all, name: string) => ids.get(name) ?? all),
      );
    compare(step, clients);
  }
}

function leave(server: TestNode, clients: Map<string, TestConnection>, clientName: string): void {
  clients.get(clientName)?.close();
  clients.delete(clientName);
  server.host.finishIteration();
}

function compare(step: DialogueStep, clients: Map<string, TestConnection>): void {
  const output = new Map<string, string>();
  for (const [clientName, client] of clients) {
    const text = client.take() + (client.open ? '' : '(closed)\r\n');
    if (text !== '') output.set(clientName, maskHelp(text));
    if (!client.open) clients.delete(clientName);
  }
  expect(Object.fromEntries(output), `line ${step.line}: ${step.text}`).toEqual(Object.fromEntries(step.output));
}
