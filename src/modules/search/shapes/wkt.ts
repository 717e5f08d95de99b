/** Parses and validates a POINT or POLYGON in the well-known text format. A ring may be open, and run either way. */
import { oneLine, skipAny, skipUntil, SPACES } from '../../scanning.js';
import {
  areSame,
  contacts,
  type CoordinateSystem,
  cross,
  edgesOf,
  isCounterclockwise,
  type Point,
  pointAt,
  type Ring,
  type Shape,
  someNearPair,
} from './geometry.js';
import { isWithin, type Spend } from './predicates.js';

export type { Shape } from './geometry.js';

/** A write has no timeout, so these bound the time that validation takes. */
const MAX_POINTS = 50_000;
const MAX_COMPARISONS = 1_000_000;
const QUOTED_LENGTH = 100;

class ShapeError extends Error {}

const invalid = (reason: string): ShapeError => new ShapeError(`invalid geometry: Geometry has ${reason}`);

/** Returns the reason as a string if the text is not a valid shape. */
export function parseShape(text: string, system: CoordinateSystem): Shape | string {
  try {
    return new Parser(text, system === 'SPHERICAL').shape();
  } catch (error) {
    if (error instanceof ShapeError) return error.message;
    throw error;
  }
}

class Parser {
  private at = 0;
  private token: string | undefined;
  private pointCount = 0;

  constructor(
    private readonly text: string,
    private readonly isSpherical: boolean,
  ) {
    this.advance();
  }

  shape(): Shape {
    const { isSpherical } = this;
    const isPoint = this.accept('POINT');
    if (!isPoint && !this.accept('POLYGON')) throw new ShapeError('unknown geometry type');
    if (this.accept('EMPTY')) throw invalid('too few points');
    this.expect('(');
    const rings = [isPoint ? [this.point()] : this.ring()];
    while (!isPoint && this.accept(',')) rings.push(this.ring());
    this.expect(')');
    if (this.token !== undefined) throw this.error('Too many tokens');
    if (isPoint) return { isSpherical, rings };
    for (const [i, ring] of rings.entries()) if (isCounterclockwise(ring, isSpherical) !== (i === 0)) ring.reverse();
    validate({ isSpherical, rings });
    return { isSpherical, rings };
  }

  private ring(): Point[] {
    this.expect('(');
    const points = [this.point()];
    while (this.accept(',')) points.push(this.point());
    this.expect(')');
    const distinct = points.filter((point, i) => !areSame(point, points[(i + 1) % points.length]));
    if (distinct.length < 3) throw invalid('too few points');
    return distinct;
  }

  private point(): Point {
    if (++this.pointCount > MAX_POINTS) throw invalid(`more than ${MAX_POINTS} points`);
    return pointAt(this.number(), this.number(), this.isSpherical);
  }

  private number(): number {
    const value = Number(this.token);
    if (!Number.isFinite(value)) throw this.error('Expected a number');
    this.advance();
    return value;
  }

  private advance(): void {
    const start = skipAny(this.text, this.at, SPACES);
    this.at = Math.max(start + 1, skipUntil(this.text, start, `(),${SPACES}`));
    this.token = this.text.slice(start, this.at) || undefined;
  }

  private accept(token: string): boolean {
    if (this.token !== token) return false;
    this.advance();
    return true;
  }

  private expect(token: string): void {
    if (!this.accept(token)) throw this.error(`Expected '${token}'`);
  }

  private error(what: string): ShapeError {
    const at = this.token === undefined ? '' : ` at '${this.token.slice(0, QUOTED_LENGTH)}'`;
    return new ShapeError(`${what}${at} in '${oneLine(this.text.slice(0, QUOTED_LENGTH))}'`);
  }
}

/** A ring must not touch itself. Different rings may touch in single points. */
function validate({ rings, isSpherical }: Shape): void {
  let left = MAX_COMPARISONS;
  const spend: Spend = (edges) => {
    if ((left -= edges) < 0) throw invalid('too many edges or holes that are close together');
  };
  const edges = rings.flatMap((ring) => edgesOf(ring).map(({ from, to }) => ({ from, to, ring })));
  const collide = (a: (typeof edges)[number], b: typeof a): boolean => {
    const mayTouch = a.ring !== b.ring || a.to === b.from || b.to === a.from;
    return cross(a, b) || contacts(a, b).length > (mayTouch ? 1 : 0);
  };
  if (someNearPair(edges, isSpherical, () => spend(1), collide)) throw invalid('invalid self-intersections');
  for (const hole of rings.slice(1)) {
    const others: Ring[] = rings.filter((ring) => ring !== hole);
    if (!isWithin({ isSpherical, rings: [[...hole].reverse()] }, { isSpherical, rings: others }, spend))
      throw invalid('interior rings defined outside the outer boundary');
  }
}
