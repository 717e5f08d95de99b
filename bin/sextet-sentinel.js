#!/usr/bin/env node
/** Runs one sentinel, with the arguments of redis-sentinel. The implementation is in src/server/sentinel/main.ts. */
if (!process.argv.includes('--sentinel')) process.argv.push('--sentinel');
require('./run-bundle.js').runBundle('server');
