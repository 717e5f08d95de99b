/**
 * The arithmetic of a merging t-digest (Dunning and Ertl, "Computing Extremely Accurate Quantiles Using t-Digests").
 *
 * A centroid is a mean and a weight. Half of a centroid's weight is taken to lie on each side of its mean, except that
 * a centroid of weight 1 is an exact observation. The results match RedisBloom's.
 */

/** A compressed digest. `nodes` holds the mean and the weight of each centroid, sorted by mean. */
export interface Centroids {
  readonly nodes: Float64Array;
  readonly weight: number;
  readonly min: number;
  readonly max: number;
}

/** Sorts centroids and merges neighbours while they stay within the size limit for their quantile. */
export function compress(nodes: Float64Array, weight: number, compression: number): Float64Array {
  if (nodes.length <= 2) return nodes.slice();
  const order = new Uint32Array(nodes.length / 2).map((_, i) => 2 * i).sort((a, b) => nodes[a] - nodes[b] || a - b);
  const normalizer = compression / (2 * Math.PI * weight * Math.log(weight));
  const merged = new Float64Array(nodes.length);
  merged.set(nodes.subarray(order[0], order[0] + 2));
  let last = 0;
  let before = 0;
  for (const at of order.subarray(1)) {
    const combined = merged[last + 1] + nodes[at + 1];
    const size = combined * normalizer;
    const from = before / weight;
    const to = (before + combined) / weight;
    if (size <= from * (1 - from) && size <= to * (1 - to)) {
      const mean = merged[last] + ((nodes[at] - merged[last]) * nodes[at + 1]) / combined;
      merged[last] = Number.isFinite(mean) ? mean : merged[last]; // the difference of huge means can overflow
      merged[last + 1] = combined;
    } else {
      before += merged[last + 1];
      last += 2;
      merged[last] = nodes[at];
      merged[last + 1] = nodes[at + 1];
    }
  }
  return merged.subarray(0, last + 2);
}

/** Estimates the value below which the fraction `q` of the observations lies. */
export function quantile({ nodes, weight, min, max }: Centroids, q: number): number {
  if (nodes.length <= 2) return nodes[0] ?? Number.NaN;
  const index = q * weight;
  const last = nodes.length - 2;
  const leftHalf = nodes[1] / 2;
  const rightHalf = nodes[last + 1] / 2;
  if (index < 1) return min;
  if (nodes[1] > 1 && index < leftHalf) return min + ((index - 1) / (leftHalf - 1)) * (nodes[0] - min);
  if (index > weight - 1) return max;
  if (nodes[last + 1] > 1 && weight - index <= rightHalf)
    return max - ((weight - index - 1) / (rightHalf - 1)) * (max - nodes[last]);
  let before = leftHalf;
  for (let at = 0; at < last; at += 2) {
    const span = (nodes[at + 1] + nodes[at + 3]) / 2;
    if (before + span > index) return between(nodes, at, index - before, before + span - index);
    before += span;
  }
  return max;
}

/** Interpolates between the centroid at `at` and the next one, given the weight that lies towards each. */
function between(nodes: Float64Array, at: number, left: number, right: number): number {
  const isLeftExact = nodes[at + 1] === 1;
  const isRightExact = nodes[at + 3] === 1;
  if (isLeftExact && left < 0.5) return nodes[at];
  if (isRightExact && right <= 0.5) return nodes[at + 2];
  const fromLeft = isLeftExact ? left - 0.5 : left;
  const fromRight = isRightExact ? right - 0.5 : right;
  const mean = (nodes[at] * fromRight + nodes[at + 2] * fromLeft) / (fromRight + fromLeft);
  return Math.max(nodes[at], Math.min(mean, nodes[at + 2]));
}

/** Estimates the fraction of the observations that are below `x`, plus half of those that are equal to it. */
export function cdf({ nodes, weight, min, max }: Centroids, x: number): number {
  if (nodes.length === 0) return Number.NaN;
  if (x < min) return 0;
  if (x > max) return 1;
  if (nodes.length === 2) return 0.5;
  const last = nodes.length - 2;
  const tail = (distance: number, width: number, outerWeight: number): number =>
    (distance === 0 ? 0.5 : 1 + (distance / width) * (outerWeight / 2 - 1)) / weight;
  if (x < nodes[0]) return tail(x - min, nodes[0] - min, nodes[1]);
  if (x > nodes[last]) return 1 - tail(max - x, max - nodes[last], nodes[last + 1]);
  let before = 0;
  for (let at = 0; at < last; before += nodes[at + 1], at += 2) {
    if (nodes[at] === x) {
      let equal = 0;
      for (let next = at; nodes[next] === x; next += 2) equal += nodes[next + 1];
      return (before + equal / 2) / weight;
    }
    if (x >= nodes[at + 2]) continue;
    const leftExact = nodes[at + 1] === 1 ? 0.5 : 0;
    const rightExact = nodes[at + 3] === 1 ? 0.5 : 0;
    const span = (nodes[at + 1] + nodes[at + 3]) / 2 - leftExact - rightExact;
    return (before + nodes[at + 1] / 2 + leftExact + (span * (x - nodes[at])) / (nodes[at + 2] - nodes[at])) / weight;
  }
  return 1 - 0.5 / weight;
}

/** Estimates the mean of the observations between two quantiles. */
export function trimmedMean({ nodes, weight }: Centroids, low: number, high: number): number {
  if (nodes.length <= 2) return nodes[0] ?? Number.NaN;
  const from = Math.floor(weight * low);
  const to = Math.ceil(weight * high);
  let before = 0;
  let sum = 0;
  let count = 0;
  for (let at = 0; at < nodes.length && before < to; before += nodes[at + 1], at += 2) {
    const aboveLow = nodes[at + 1] - Math.min(Math.max(0, from - before), nodes[at + 1]);
    const included = Math.min(to - before, aboveLow);
    sum += nodes[at] * included;
    count += included;
  }
  return sum / count;
}
