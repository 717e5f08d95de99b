/** Extracts the statistics that two servers must agree on from an INFO reply. */

/** INFO fields that depend only on the commands that were sent. */
const STATS = /^(keyspace_hits|keyspace_misses|expired_keys|errorstat_.*|cmdstat_(?!info|config).*):(.*)$/;
const TIMES = /,usec=\d+,usec_per_call=[\d.]+|,slowlog_.*/g;

export function statsIn(info) {
  const lines = info.split('\r\n').filter((line) => STATS.test(line));
  return lines.map((line) => line.replace(TIMES, '')).sort();
}
