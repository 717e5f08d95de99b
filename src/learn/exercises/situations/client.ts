/** Each way in which an attempt can fail, once with a cluster that recovers and once with one that does not. */
import { kill, nodeOf } from '../../lessons/helpers.js';
import { VISITOR } from '../../playback/clients/workload.js';
import { Harm, type Situation, type Trial } from '../trial.js';
import { ClientRequest, closeSlot, migrateKey, OTHER_KEY, openSlot } from './requests.js';
import { cut, expectPromotion, FAILOVER_MS, failover, KEY, mend, pause, ROUND_TRIP_MS, valueAt } from './shard.js';

const GET = `GET ${KEY}`;
const INCR = `INCR ${KEY}`;
const MSET = `MSET ${KEY} 2 ${OTHER_KEY} 2`;
/** With the failover that follows, an outage ends just before the 8 seconds of the task. */
const OUTAGE_MS = 7600;

/** The first request loads the slot map and opens the connection to 7001. */
function connect(trial: Trial): void {
  new ClientRequest(trial, `SET ${KEY} 1`).expectReply('OK');
  trial.pass(ROUND_TRIP_MS);
}

function expectRightMap(trial: Trial, value: string): void {
  const owner = new ClientRequest(trial, GET).expectReply(`"${value}"`).redirectedTo('MOVED');
  if (owner !== null)
    throw new Harm(`The client’s slot map is wrong, so "${GET}" needs a second round trip to reach ${owner}.`);
}

function takeDown(trial: Trial, primary: string): void {
  trial.do(kill(primary));
  trial.until((now) => nodeOf(now, '7003').state === 'fail', FAILOVER_MS);
  trial.pass(ROUND_TRIP_MS);
}

function outage(title: string, primary: string, replica: string): Situation {
  return {
    title,
    // The script decides when the outage ends.
    setup: { replicasEach: 1, conf: ['cluster-replica-no-failover yes'] },
    play(trial) {
      connect(trial);
      takeDown(trial, primary);
      const request = new ClientRequest(trial, INCR);
      trial.pass(OUTAGE_MS);
      trial.do(failover(replica, 'FORCE'));
      request.expectReply('(integer) 2');
    },
  };
}

export const CLIENT: readonly Situation[] = [
  {
    title: 'A slot has moved',
    play(trial) {
      connect(trial);
      openSlot(trial);
      migrateKey(trial);
      closeSlot(trial);
      new ClientRequest(trial, INCR).expectReply('(integer) 2');
      expectRightMap(trial, '2');
    },
  },
  {
    title: 'A slot is half moved',
    play(trial) {
      connect(trial);
      openSlot(trial);
      new ClientRequest(trial, `INCR ${OTHER_KEY}`).expectReply('(integer) 1');
      new ClientRequest(trial, `GET ${OTHER_KEY}`).expectReply('"1"');
      expectRightMap(trial, '1');
    },
  },
  {
    title: 'A migration separates two keys',
    play(trial) {
      connect(trial);
      openSlot(trial);
      const request = new ClientRequest(trial, MSET);
      trial.pass(1000);
      migrateKey(trial);
      closeSlot(trial);
      request.expectReply('OK');
    },
  },
  outage('The primary dies', '7001', '7004'),
  outage('Another shard is down', '7002', '7005'),
  {
    title: 'The primary hangs during a read',
    setup: { replicasEach: 1 },
    play(trial) {
      connect(trial);
      trial.do(pause('7001'));
      new ClientRequest(trial, GET).expectReply('"1"');
    },
  },
  {
    title: 'The reply to INCR is lost',
    play(trial) {
      connect(trial);
      trial.do(cut('7001', VISITOR));
      const request = new ClientRequest(trial, INCR);
      trial.until(() => request.replies.length > 0, FAILOVER_MS);
      trial.do(mend('7001', VISITOR));
      request.finish();
      const value = valueAt(trial, '7001');
      if (value !== '2') throw new Harm(`One "${INCR}" ran twice, so the counter went from 1 to ${value}.`);
    },
  },
  {
    title: 'The primary hangs during a write',
    setup: { replicasEach: 1 },
    play(trial) {
      connect(trial);
      trial.do(pause('7001'));
      expectPromotion(trial, '7004');
      // The first write gets no reply and may fail.
      for (let i = 0; i < 2; i++) new ClientRequest(trial, `SET ${KEY} 2`).finish();
      if (valueAt(trial, '7004') !== '2')
        throw new Harm(
          'Writes keep timing out on 7001 after 7004 has replaced it, because the client fails them without reloading its map.',
        );
    },
  },
  {
    title: 'The command is wrong',
    play(trial) {
      connect(trial);
      for (const line of [`LPUSH ${KEY} a`, `${GET} twice`]) {
        const { length } = new ClientRequest(trial, line).finish().replies;
        if (length > 1)
          throw new Harm(`The application waits for ${length} attempts at "${line}", which can never succeed.`);
      }
    },
  },
  {
    title: 'The cluster does not recover',
    play(trial) {
      connect(trial);
      openSlot(trial);
      new ClientRequest(trial, MSET).finish();
      takeDown(trial, '7002');
      new ClientRequest(trial, GET).finish();
      for (const fault of [pause, kill]) {
        trial.do(fault('7001'));
        new ClientRequest(trial, GET).finish();
      }
    },
  },
];
