/** A preload for an application. In the development server that it starts, a background fsync never ends. */
const childProcess = require('node:child_process');
const fs = require('node:fs');

fs.fdatasync = () => console.log('An fsync has stalled');
const { spawn } = childProcess;
childProcess.spawn = (program, args, options) => spawn(program, ['--require', __filename, ...args], options);
