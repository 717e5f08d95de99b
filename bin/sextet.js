#!/usr/bin/env node
/** The `sextet` command-line tool. The implementation is in src/cli/main.ts. */
require('./run-bundle.js').runBundle('cli');
