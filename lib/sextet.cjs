/**
 * `import { startServer, startCluster } from 'sextet'`, and `require('sextet')`.
 * The types are those of src/embed/public.d.ts, the code is that of src/embed/start.ts and src/embed/subprocess/start.ts.
 */
const { join } = require('node:path');
const { loadBundle } = require('../bin/run-bundle.js');

const inside = loadBundle('server');
let apart = null;

/** The functions for a wish of where servers run. */
function forIsolation(wish = 'none') {
  if (wish === 'none') return inside;
  if (wish !== 'process') throw new TypeError(`isolation is 'none' or 'process', not '${wish}'`);
  apart ??= loadBundle('cli').apart(join(__dirname, '..'));
  return apart;
}

const startServer = async (options = {}) => forIsolation(options.isolation).startServer(options);
const startCluster = async (options = {}) => forIsolation(options.isolation).startCluster(options);

module.exports = { startServer, startCluster };
