#!/usr/bin/env node
/** Runs one server, with the arguments of redis-server. The implementation is in src/server/main.ts. */
require('./run-bundle.js').runBundle('server');
