/** Formats playback times and speeds. A speed is the ratio of virtual time to real time. */
/** How far the playback jumps when the user skips backward or forward. */
export const BACK_MS = 3000;

export function speedText(speed: number): string {
  return speed < 1 ? `speed 1/${Math.round(1 / speed)}` : `speed ${speed}`;
}

/** Formats a time as `12.345 s` or `2:05.120`. */
export function timeText(atMs: number): string {
  const [minutes, seconds] = [Math.floor(atMs / 60_000), (atMs % 60_000) / 1000];
  if (minutes === 0) return `${seconds.toFixed(3)} s`;
  return `${minutes}:${seconds.toFixed(3).padStart(6, '0')}`;
}
