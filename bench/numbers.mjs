/** Statistics and number formatting. Ratios use the geometric mean, so twice as fast and half as fast average to 1. */

export function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 === 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
}

export function geoMean(values) {
  return Math.exp(values.reduce((sum, value) => sum + Math.log(value), 0) / values.length);
}

export const sum = (values) => values.reduce((total, value) => total + value, 0);

export const fixed = (value, digits = 2) => value.toFixed(digits);

export const thousands = (value) => Math.round(value).toLocaleString('en-US');

export const significant = (value) => (value < 100 ? String(Number(value.toPrecision(3))) : thousands(value));
