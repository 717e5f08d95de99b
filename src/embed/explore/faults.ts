/** The faults of `explore`, in the order in which they are tried. */
import type { EmbeddedCluster } from '../in-process/cluster.js';
import type { Fault } from '../public.js';
import { failover, lostWrite, migration } from './cluster-faults.js';
import type { Injector } from './run.js';

interface FaultRow {
  /** Returns what is missing if the fault is impossible. `cluster` is null for a standalone server. */
  injectorFor(cluster: EmbeddedCluster | null): Injector | string;
  describe(command: string, isDurable: boolean): string;
}

const LOST_REQUEST: Injector = {
  appliesTo: () => true,
  inject({ run, node, client }) {
    run.isInjected = true;
    node.endBeforeRequest(client);
    return false;
  },
};

const LOST_REPLY: Injector = {
  appliesTo: () => true,
  inject({ run, node, client, command }) {
    if (!command.mayBlock) node.loseEarlierReplies();
    node.endAtReply(client, 'discard', () => (run.isInjected = true));
    return true;
  },
};

export const FAULTS: Readonly<Record<Fault, FaultRow>> = {
  'lost-request': {
    injectorFor: () => LOST_REQUEST,
    describe: (command) => `The connection closed before ${command} reached the server.`,
  },
  'lost-reply': {
    injectorFor: () => LOST_REPLY,
    describe: (command) => `The server ran ${command}, but the connection closed before the reply arrived.`,
  },
  failover: {
    injectorFor: failover,
    describe: (command) =>
      `The primary ran ${command} and failed before it replied. A replica with all writes took over.`,
  },
  'lost-write': {
    injectorFor: lostWrite,
    describe: (command, isDurable) =>
      `The primary ran ${command} and failed ${isDurable ? 'before' : 'after'} it replied. ` +
      'A replica without that write took over.',
  },
  migration: {
    injectorFor: migration,
    describe: (command) => `The slot of ${command} moved to another primary, so the command was redirected.`,
  },
};
