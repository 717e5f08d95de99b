/** The faults of `explore`, in the order in which they are tried. */
import type { Fault } from '../embed/public.js';
import { failover, lostWrite, migration } from './cluster-faults.js';
import { deadPrimary, openSlot, restart } from './lasting-faults.js';
import type { Injector } from './run.js';
import { CRASH, outlasting } from './schedule/alone.js';
import type { Target } from './target.js';

/** The faults that also exist without `together`. */
export type CommandFault = Exclude<Fault, 'race' | 'late-reply'>;

interface FaultRow {
  /** True if the fault is tried only on request. A new fault must be, so that existing tests keep passing. */
  readonly isOptIn?: boolean;
  /** Returns what is missing if the fault is impossible. */
  injectorFor(target: Target): Injector | string;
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

const SILENCE: Injector = {
  appliesTo: () => true,
  inject({ run, node, client }) {
    run.isInjected = true;
    run.onEnd = () => node.closeSilenced(); // the option `check` may use the same client
    run.undo = async () => {}; // the client still has to recover
    node.silence(client);
    return false;
  },
};

export const FAULTS: Readonly<Record<CommandFault, FaultRow>> = {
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
  'open-slot': {
    isOptIn: true,
    injectorFor: openSlot,
    describe: (command) => `The slot of ${command} began to move, and stayed split between two primaries.`,
  },
  restart: {
    isOptIn: true,
    injectorFor: restart,
    describe: (command) => `The server restarted before ${command}. It kept its data and forgot its scripts.`,
  },
  'dead-primary': {
    isOptIn: true,
    injectorFor: deadPrimary,
    describe: (command) => `The primary died before it ran ${command}, and stayed down. The failover takes seconds.`,
  },
  silence: {
    isOptIn: true,
    injectorFor: () => SILENCE,
    describe: (command) => `The connection of ${command} stayed open and never answered. New connections worked.`,
  },
  expiry: {
    isOptIn: true,
    injectorFor: () => outlasting('expiry'),
    describe: (command) => `A key of ${command} expired just before it.`,
  },
  pause: {
    isOptIn: true,
    injectorFor: () => outlasting('pause'),
    describe: (command) => `The caller stalled before ${command}, until the first of its keys had expired.`,
  },
  crash: {
    isOptIn: true,
    injectorFor: () => CRASH,
    describe: (command) => `The caller crashed, so ${command} and all later ones never ran.`,
  },
};
