/** The source code of the deciding functions. The page downloads this file when a rule is first opened. */
import type { Decider } from '../../rules/reasons.js';

export interface RuleSource {
  readonly file: string;
  readonly line: number;
  readonly text: string;
}

/** Injected at build time by scripts/rule-code.mjs. */
declare const RULE_CODE: Readonly<Record<Decider, RuleSource>>;

export const RULE_SOURCES = RULE_CODE;
