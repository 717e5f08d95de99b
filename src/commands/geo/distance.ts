/**
 * Computes and formats great-circle distances on a spherical earth.
 *
 *   a = sin²(Δlatitude / 2) + cos(latitude₁) · cos(latitude₂) · sin²(Δlongitude / 2)       haversine
 *   distance = 2 · radius · asin(√a)
 *
 * The order of operations matches Redis, because STOREDIST scores expose all 17 digits.
 */
import { writeDigits } from '../../base/bytes.js';
import { exactAngles } from './exact-angles.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Position } from './grid.js';

/** The quadratic mean radius of WGS-84, in metres. */
export const EARTH_RADIUS = 6372797.560856;
export const RADIANS = Math.PI / 180;

/** Returns the north-south distance between two latitudes, in metres. */
export function latitudeDistance(a: number, b: number): number {
  return EARTH_RADIUS * Math.abs(b * RADIANS - a * RADIANS);
}

/**
 * The trigonometric functions to use: either the built-in Math functions or the slower, more accurate `exactAngles`.
 */
type Angles = Pick<Math, 'sin' | 'cos' | 'asin'>;

export function distance(a: Position, b: Position): number {
  return haversine(a, b, Math);
}

/** Like `distance`, but accurate to the last digit. Used for stored scores. */
export function exactDistance(a: Position, b: Position): number {
  return haversine(a, b, exactAngles);
}

function haversine(a: Position, b: Position, { sin, cos, asin }: Angles): number {
  const v = sin((b.longitude * RADIANS - a.longitude * RADIANS) / 2);
  if (v === 0) return latitudeDistance(a.latitude, b.latitude);
  const from = a.latitude * RADIANS;
  const to = b.latitude * RADIANS;
  const u = sin((to - from) / 2);
  return 2 * EARTH_RADIUS * asin(Math.sqrt(Math.min(1, u * u + cos(from) * cos(to) * v * v)));
}

const DOT = 46;
const SCALE = 10_000;

/** Writes a distance with four decimal places, rounding half to even. */
export function writeDistance(reply: ReplyWriter, length: number): void {
  const scaled = length * SCALE;
  const floor = Math.floor(scaled);
  const rest = scaled - floor;
  const units = rest > 0.5 || (rest === 0.5 && floor % 2 === 1) ? floor + 1 : floor;
  reply.bulkDouble(units, writeUnits);
}

function writeUnits(dst: Uint8Array, p: number, units: number): number {
  const whole = Math.floor(units / SCALE);
  const dot = writeDigits(dst, p, whole);
  // Adding SCALE keeps the leading zeros of the fraction, and the dot replaces the added digit.
  const end = writeDigits(dst, dot, SCALE + units - whole * SCALE);
  dst[dot] = DOT;
  return end;
}
