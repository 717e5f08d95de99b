/** Types of unit.mjs for the tests that are written in TypeScript. */

export interface SuiteOutput {
  passed: string[];
  failed: { name: string; why: string }[];
  skipped: string[];
  ignored: string[];
  ending: string;
  last: string;
}
export function readOutput(text: string): SuiteOutput;
export function readInstances(text: string): Pick<SuiteOutput, 'passed' | 'failed'>;
