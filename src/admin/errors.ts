/** The failures of an operation that changes a cluster. */
import { UserError } from '../system/user-error.js';

/** `unacknowledged` means that a primary has waited in vain for a replica. It does not say for which. */
export type FailureCode = 'refused' | 'node-down' | 'timeout' | 'error-reply' | 'unacknowledged' | 'failed';

/**
 * `advice` is for the user of a `sextet` command, and may name its options. The message has both parts. The API for
 * tests shows only `problem`, which therefore includes any cure that a program can apply too.
 */
export class ChangeError extends UserError {
  constructor(
    readonly code: FailureCode,
    public problem: string,
    public advice = '',
  ) {
    super([problem, advice].filter(Boolean).join('\n'));
  }
}

/** The cluster is in a state in which the operation must not go on. Another attempt would end in the same way. */
export class Refusal extends ChangeError {
  constructor(problem: string, advice = '', code: FailureCode = 'refused') {
    super(code, problem, advice);
  }
}

/** The operation needs a node that is down. The message names it. */
export class NodeDown extends Refusal {
  constructor(problem: string, advice = '') {
    super(problem, advice, 'node-down');
  }
}

/** Adds a line to the problem or the advice of an error, and returns the error. */
export function amend(error: UserError, part: 'problem' | 'advice', line: string): UserError {
  if (line === '') return error;
  if (error instanceof ChangeError) {
    error[part] = [error[part], line].filter(Boolean).join('\n');
    error.message = [error.problem, error.advice].filter(Boolean).join('\n');
  } else error.message += `\n${line}`;
  return error;
}
