/**
 * A test that just needs a key of its setup, such as a session, fails whenever that key expires. That is no race. Such
 * a case is excused if the test fails alike when the key expires while no actor runs.
 */
import { failureOf, fingerprintOf } from './causes.js';
import type { Thrown } from './driver.js';
import type { Result } from './runner.js';
import { showValue } from './schedule/output.js';
import type { PlannedExpiry } from './schedule/ttls.js';

const SITE = /^(?<scope>.*?):(?<line>\d+)(:\d+)?\)?$/;

export class NeededKeys {
  private readonly references = new Map<string, Thrown | null>();
  /** A key may have another random name in each run, and the report needs one. */
  private readonly names = new Map<string, string>();

  /** `runWith` runs the default order. It resolves with null if the application no longer works even with the key. */
  constructor(private readonly runWith: (expiry: PlannedExpiry) => Promise<Result | null>) {}

  /** Returns the name of the key whose absence explains the failure. */
  async excuseFor(result: Result): Promise<string | undefined> {
    const { expiry, lookups } = result.actors.ttls;
    const thrown = failureOf(result);
    // `check` must hold after any fault.
    if (expiry === undefined || thrown === null || result.checkThrown !== null) return undefined;
    const atStart = await this.reference({ ...expiry, when: 'start' });
    if (atStart === null) return undefined;
    const isSame = (other: Thrown | null): boolean => other !== null && fingerprintOf(other) === fingerprintOf(thrown);
    // If only some of several requests miss the key, the test sees other values, or gets to a later assertion.
    // An earlier assertion holds both with and without the key, so it has caught an actor that lost the key midway.
    const mayGetFurther = lookups.count > 1 && !(lookups.hasLostKey && isEarlierAssertion(thrown, atStart));
    const isAlike = lookups.hasMissed
      ? thrown.kind === atStart.kind && (mayGetFurther || thrown.site === atStart.site)
      : isSame(atStart);
    if (!isAlike && !isSame(await this.reference({ ...expiry, when: 'end' }))) return undefined;
    const id = `${expiry.call} ${expiry.rank}`;
    if (!this.names.has(id)) this.names.set(id, showValue(expiry.name));
    return this.names.get(id);
  }

  private async reference(expiry: PlannedExpiry): Promise<Thrown | null> {
    const id = `${expiry.call} ${expiry.rank} ${expiry.when}`;
    if (!this.references.has(id)) {
      const result = await this.runWith(expiry);
      this.references.set(id, result && failureOf(result));
    }
    return this.references.get(id)!;
  }
}

/** Lines have an order only within one function. */
function isEarlierAssertion(thrown: Thrown, other: Thrown): boolean {
  const [a, b] = [thrown, other].map(({ site = '' }) => SITE.exec(site)?.groups);
  return thrown.kind === 'assertion' && a?.scope === b?.scope && Number(a?.line) < Number(b?.line);
}
