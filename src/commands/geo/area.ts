/**
 * The area of a geo search and the geohash cells that cover it.
 *
 *   north-west │ north  │ north-east          cells are at least about as wide as the area, so nine cover it
 *   ───────────┼────────┼───────────
 *   west       │ centre │ east                each cell is a range of scores
 *   ───────────┼────────┼───────────
 *   south-west │ south  │ south-east
 *
 * The cell order determines the order of unsorted results, and near the poles the cells miss some members. The
 * calculations therefore follow Redis step by step, so that both servers return the same members.
 */
import { distance, EARTH_RADIUS, latitudeDistance, RADIANS } from './distance.js';
import { type Cell, cellAt, edgeOf, MAX_STEP, LATITUDE_MAX, LONGITUDE_MAX, numberOf, type Position } from './grid.js';

/** A circle or box around a centre. Lengths are in the request's unit, and `unit` is the number of metres per unit. */
export interface Area {
  readonly centre: Position;
  unit: number;
  isBox: boolean;
  radius: number;
  width: number;
  height: number;
  /** The vertices if the area is a polygon. The centre is then their centroid. */
  polygon: readonly Position[] | null;
}

/** The score range of a cell: `min` is inclusive and `end` is exclusive. */
export interface Span {
  readonly min: number;
  readonly end: number;
}

/** Scratch point with the centre's longitude and the tested position's latitude. */
const onMeridian: Position = { longitude: 0, latitude: 0 };

/** Returns a position's distance from the centre in metres, or -1 if it is outside the area. */
export function distanceWithin(area: Area, position: Position): number {
  const { centre, unit } = area;
  if (area.polygon !== null) return isInside(area.polygon, position) ? distance(centre, position) : -1;
  if (!area.isBox) {
    const away = distance(centre, position);
    return away > area.radius * unit ? -1 : away;
  }
  if (latitudeDistance(position.latitude, centre.latitude) > (area.height * unit) / 2) return -1;
  onMeridian.longitude = centre.longitude;
  onMeridian.latitude = position.latitude;
  return distance(position, onMeridian) > (area.width * unit) / 2 ? -1 : distance(centre, position);
}

/** Ray casting: a point is inside if a line from it to the east crosses an odd number of edges. */
function isInside(polygon: readonly Position[], { longitude, latitude }: Position): boolean {
  let inside = false;
  for (let i = 0, k = polygon.length - 1; i < polygon.length; k = i++) {
    const a = polygon[i];
    const b = polygon[k];
    if (a.latitude > latitude === b.latitude > latitude) continue;
    const crossing = ((b.longitude - a.longitude) * (latitude - a.latitude)) / (b.latitude - a.latitude) + a.longitude;
    if (longitude < crossing) inside = !inside;
  }
  return inside;
}

/** Makes the area a polygon, and moves its centre to the mean of the vertices on the sphere. */
export function setPolygon(area: Area, polygon: readonly Position[]): void {
  let [x, y, z] = [0, 0, 0];
  for (const { longitude, latitude } of polygon) {
    x += Math.cos(latitude * RADIANS) * Math.cos(longitude * RADIANS);
    y += Math.cos(latitude * RADIANS) * Math.sin(longitude * RADIANS);
    z += Math.sin(latitude * RADIANS);
  }
  area.polygon = polygon;
  area.centre.longitude = Math.atan2(y, x) / RADIANS;
  area.centre.latitude = Math.atan2(z, Math.sqrt(x * x + y * y)) / RADIANS;
}

interface Bounds {
  readonly west: number;
  readonly east: number;
  readonly south: number;
  readonly north: number;
}

function boundsOf({ centre, unit, isBox, radius, width, height, polygon }: Area): Bounds {
  if (polygon !== null)
    return {
      west: polygon.reduce((min, { longitude }) => Math.min(min, longitude), LONGITUDE_MAX),
      east: polygon.reduce((max, { longitude }) => Math.max(max, longitude), -LONGITUDE_MAX),
      south: polygon.reduce((min, { latitude }) => Math.min(min, latitude), LATITUDE_MAX),
      north: polygon.reduce((max, { latitude }) => Math.max(max, latitude), -LATITUDE_MAX),
    };
  const { longitude, latitude } = centre;
  const up = (unit * (isBox ? height / 2 : radius)) / EARTH_RADIUS / RADIANS;
  // A degree of longitude is shortest on the edge nearest to the pole.
  const widest = latitude < 0 ? latitude - up : latitude + up;
  const aside = (unit * (isBox ? width / 2 : radius)) / EARTH_RADIUS / Math.cos(widest * RADIANS) / RADIANS;
  return { west: longitude - aside, east: longitude + aside, south: latitude - up, north: latitude + up };
}

/** Half the earth's circumference in the Mercator projection, in metres. */
const MERCATOR_MAX = 20037726.37;

/** Estimates the geohash precision at which a cell is as wide as the area. Cells get narrower towards the poles. */
function estimateStep(metres: number, latitude: number): number {
  if (metres === 0) return MAX_STEP;
  let step = -1;
  for (let length = metres; length < MERCATOR_MAX; length *= 2) step++;
  const away = Math.abs(latitude);
  step -= away > 80 ? 2 : away > 66 ? 1 : 0;
  return Math.max(1, Math.min(MAX_STEP, step));
}

/** Returns the cell that is `east` columns and `north` rows away, wrapping around at the edges of the grid. */
function moved({ x, y }: Cell, east: number, north: number, step: number): Cell {
  const mask = (1 << step) - 1;
  return { x: east === 0 ? x : (x + east) & mask, y: north === 0 ? y : (y + north) & mask };
}

const CENTRE = [0, 0] as const;
/** The [east, north] offsets of the cells, in search order. */
const AROUND = [CENTRE, [0, 1], [0, -1], [1, 0], [-1, 0], [1, 1], [-1, 1], [1, -1], [-1, -1]] as const;

/** Returns the distance from the centre to the area's farthest corner, in the area's unit. */
function reachOf(
  { isBox, radius, width, height, centre, polygon }: Area,
  { west, east, south, north }: Bounds,
): number {
  if (polygon === null) return isBox ? Math.sqrt((width / 2) * (width / 2) + (height / 2) * (height / 2)) : radius;
  const corners = [west, east].flatMap((longitude) => [south, north].map((latitude) => ({ longitude, latitude })));
  return Math.max(...corners.map((corner) => distance(centre, corner)));
}

/** Returns the score ranges to search, in order. */
export function spansOf(area: Area): Span[] {
  const { unit, centre } = area;
  const bounds = boundsOf(area);
  let step = estimateStep(reachOf(area, bounds) * unit, centre.latitude);
  if (step > 1 && exceedsNeighbours(cellAt(centre, step), bounds, step)) step--;
  const middle = cellAt(centre, step);
  const isNeeded = step >= 2 ? sidesOf(middle, bounds, step) : (): boolean => true;
  const size = 4 ** (MAX_STEP - step);
  const spans: Span[] = [];
  let last: Cell | null = null;
  for (const [east, north] of AROUND) {
    if (!isNeeded(east, north)) continue;
    const cell = moved(middle, east, north, step);
    // In a grid only two cells wide, opposite neighbours are the same cell, so skip the duplicate.
    if (last !== null && last.x === cell.x && last.y === cell.y) continue;
    spans.push({ min: numberOf(cell, 0) * size, end: numberOf(cell, 1) * size });
    if (east !== 0 || north !== 0) last = cell;
  }
  return spans;
}

/** Whether the area extends beyond the neighbouring cells. */
function exceedsNeighbours(middle: Cell, { west, east, south, north }: Bounds, step: number): boolean {
  return (
    edgeOf(moved(middle, 0, 1, step).y + 1, LATITUDE_MAX, step) < north ||
    edgeOf(moved(middle, 0, -1, step).y, LATITUDE_MAX, step) > south ||
    edgeOf(moved(middle, 1, 0, step).x + 1, LONGITUDE_MAX, step) < east ||
    edgeOf(moved(middle, -1, 0, step).x, LONGITUDE_MAX, step) > west
  );
}

/** Returns a filter that skips the neighbours on each side where the centre cell already covers the area. */
function sidesOf({ x, y }: Cell, bounds: Bounds, step: number): (east: number, north: number) => boolean {
  const noSouth = edgeOf(y, LATITUDE_MAX, step) < bounds.south;
  const noNorth = edgeOf(y + 1, LATITUDE_MAX, step) > bounds.north;
  const noWest = edgeOf(x, LONGITUDE_MAX, step) < bounds.west;
  const noEast = edgeOf(x + 1, LONGITUDE_MAX, step) > bounds.east;
  return (east, north) =>
    !((noSouth && north < 0) || (noNorth && north > 0) || (noWest && east < 0) || (noEast && east > 0));
}
