/** What the implementation of a SENTINEL subcommand receives. */
import type { Primary } from '../model.js';
import type { State } from '../state.js';
import { errorReply, OK, type Value } from '../step.js';

export interface Call {
  readonly state: State;
  /** The arguments after the subcommand's name. */
  readonly args: readonly string[];
  /** Must be called exactly once, in this step or a later one. */
  reply(value: Value): void;
}

export type Subcommand = (call: Call) => void;

/** Wraps a subcommand whose first argument names a primary. */
export function withPrimary(run: (call: Call, primary: Primary) => void): Subcommand {
  return (call) => {
    const primary = call.state.primaries.get(call.args[0] ?? '');
    if (primary === undefined) call.reply(errorReply('ERR No such master with that name'));
    else run(call, primary);
  };
}

export function saveAndReply({ state, reply }: Call): void {
  state.save((isSaved) => reply(isSaved ? OK : errorReply('ERR Failed to save config file. Check server logs.')));
}
