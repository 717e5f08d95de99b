/** Extracts the statistics that two servers must agree on from an INFO reply. */

/** INFO fields that depend only on the commands that were sent. */
const FIGURES = /^(keyspace_hits|keyspace_misses|expired_keys|errorstat_.*|cmdstat_(?!info|config).*):(.*)$/;
const TIMES = /,usec=\d+,usec_per_call=[\d.]+/;

export function figuresIn(info) {
  const lines = info.split('\r\n').filter((line) => FIGURES.test(line));
  return lines.map((line) => line.replace(TIMES, '')).sort();
}
