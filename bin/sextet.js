#!/usr/bin/env node
/** The `sextet` command-line tool. The implementation is in src/cli/main.ts. */
const { runBundle } = require('./run-bundle.js');

// src/redis-cli/main.ts starts faster, and returns false for the command lines that it cannot run.
const isClientShim = process.argv[2] === 'cli' && ['redis-cli', 'valkey-cli'].includes(process.env.SEXTET_PROGRAM);
if (!isClientShim || runBundle('client') === false) runBundle('cli');
