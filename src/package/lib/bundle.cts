/** The server bundle, loaded once with its code cache. */
import type * as start from '../start.js';

const bundle: typeof start = require('../bin/run-bundle.js').loadBundle('server');

export = bundle;
