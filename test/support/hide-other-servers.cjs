/**
 * A preload for `sextet race` that hides the names of all Redis processes except VISIBLE_REDIS_PID.
 *
 * `race` watches every Redis on the machine, which it recognizes by the name in /proc. It infers the owner of a closed
 * connection from its timing, so it could blame the application for the connections of another test.
 */
const fs = require('node:fs');

const { readFileSync } = fs;
const visiblePids = [process.pid, Number(process.env.VISIBLE_REDIS_PID)];

fs.readFileSync = (path, options) => {
  const contents = readFileSync(path, options);
  const pid = /^\/proc\/(\d+)\/comm$/.exec(path)?.[1];
  const isHidden = pid !== undefined && !visiblePids.includes(Number(pid)) && /^(redis|valkey|sextet)/.test(contents);
  return isHidden ? '' : contents;
};
