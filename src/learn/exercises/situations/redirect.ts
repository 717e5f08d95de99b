/** Requests for a stable and for a migrating slot, sent to its owner, to the target and to a third node. */
import { type } from '../../lessons/helpers.js';
import { Harm, type Situation, type Trial } from '../trial.js';
import { ClientRequest, migrateKey, OTHER_KEY, openSlot } from './requests.js';
import { KEY, ROUND_TRIP_MS, valueAt } from './shard.js';

function send(trial: Trial, node: string, line: string, expected: string): void {
  if (new ClientRequest(trial, line, node).expectReply(expected).redirectedTo('ASK') === '7001')
    throw new Harm(`${node} replies ASK to send the client to the slot’s owner, so the client never corrects its map.`);
}

function readEverywhere(trial: Trial, key: string, value: string): void {
  for (const node of ['7001', '7002', '7003']) send(trial, node, `GET ${key}`, `"${value}"`);
}

function startMigration(trial: Trial): void {
  send(trial, '7001', `SET ${KEY} old`, 'OK');
  openSlot(trial);
}

/** Writes a key after ASKING. Only `server` may accept the write, and it must. */
function writeAsking(trial: Trial, node: string, key: string, server: string): void {
  const value = String(trial.run.now);
  trial.do(type(node, 'ASKING'), type(node, `SET ${key} ${value}`));
  trial.pass(ROUND_TRIP_MS);
  const isAccepted = valueAt(trial, node, key) === value;
  if (isAccepted && node !== server)
    throw new Harm(`${node} accepts a write to ${key} after ASKING, but the key belongs on ${server}.`);
  if (!isAccepted && node === server)
    throw new Harm(`${node} turns away a write to ${key} that no other node can serve.`);
}

export const REDIRECT: readonly Situation[] = [
  {
    title: 'A slot stays where it is',
    play(trial) {
      send(trial, '7001', `SET ${KEY} old`, 'OK');
      readEverywhere(trial, KEY, 'old');
    },
  },
  {
    title: 'A key has not moved yet',
    play(trial) {
      startMigration(trial);
      readEverywhere(trial, KEY, 'old');
    },
  },
  {
    title: 'A key has already moved',
    play(trial) {
      startMigration(trial);
      migrateKey(trial);
      readEverywhere(trial, KEY, 'old');
    },
  },
  {
    title: 'A key is created during the migration',
    play(trial) {
      startMigration(trial);
      send(trial, '7001', `SET ${OTHER_KEY} new`, 'OK');
      readEverywhere(trial, OTHER_KEY, 'new');
    },
  },
  {
    title: 'The target has a stale copy',
    play(trial) {
      startMigration(trial);
      migrateKey(trial, 'COPY'); // as after a MIGRATE that timed out
      send(trial, '7001', `SET ${KEY} new`, 'OK');
      readEverywhere(trial, KEY, 'new');
    },
  },
  {
    title: 'ASKING reaches other nodes',
    play(trial) {
      // The second write to 7001 finds the key that the first has created.
      for (const node of ['7003', '7001', '7001']) writeAsking(trial, node, KEY, '7001');
      openSlot(trial);
      writeAsking(trial, '7001', KEY, '7001');
      migrateKey(trial);
      writeAsking(trial, '7001', KEY, '7002');
    },
  },
];
