#!/usr/bin/env node
/** sextet with the broken reply of the area in SEXTET_FAULT, as a program for `--server`. */
import { Socket } from 'node:net';
import { pathToFileURL } from 'node:url';
import { SEXTET_SERVER } from '../../support/programs.mjs';
import { FAULTS } from './faults.mjs';

const [right, wrong] = FAULTS[process.env.SEXTET_FAULT];

function corrupt(bytes) {
  if (!Buffer.isBuffer(bytes) || !bytes.includes(right)) return bytes;
  return Buffer.from(bytes.toString('latin1').split(right).join(wrong), 'latin1');
}

// Plain connections write to their handle, and TLS connections to their socket.
const { TCP } = process.binding('tcp_wrap');
const { Pipe } = process.binding('pipe_wrap');
for (const { prototype } of [TCP, Pipe]) {
  const { writeBuffer } = prototype;
  prototype.writeBuffer = function (request, bytes) {
    request.corrupted = corrupt(bytes); // the request keeps the copy alive until it is written
    return writeBuffer.call(this, request, request.corrupted);
  };
}
const { write } = Socket.prototype;
Socket.prototype.write = function (bytes, ...rest) {
  return write.call(this, this.encrypted ? corrupt(bytes) : bytes, ...rest);
};

await import(pathToFileURL(SEXTET_SERVER).href);
