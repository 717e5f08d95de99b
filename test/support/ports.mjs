// @ts-check
/**
 * Picks loopback ports for servers, safely across concurrent runners and vitest workers.
 *
 * A TCP port that was probed can be taken by another process before the server binds it. So a process first reserves
 * the number by binding the UDP port of the same number. That is atomic, does not block TCP, and ends with the process.
 */
import { randomInt } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { createServer } from 'node:net';

export const BUS_PORT_OFFSET = 10_000;

/**
 * A server that a test has killed must get its port back. So these ranges and their bus ports overlap neither each
 * other, nor the ranges of `src/deploy/ports.ts`, nor the ephemeral range.
 */
export const PORT_RANGES = {
  officialSuites: { first: 1_100, count: 1_600 },
  launcher: { first: 12_700, count: 1_100 },
  guides: { first: 13_800, count: 200 },
};
const { first: FIRST_PORT, count: PORT_COUNT } = PORT_RANGES.launcher;
/** Each reservation costs a file descriptor. An older port is either in use by its server or no longer needed. */
const MAX_RESERVATIONS = 100;

/** @type {import('node:dgram').Socket[]} */
const reservations = [];
let cursor = randomInt(PORT_COUNT);

/** Reserves a port that is free, and whose cluster bus port is free too. */
export async function freePort() {
  for (let tries = 0; tries < PORT_COUNT; tries++) {
    const port = FIRST_PORT + (cursor++ % PORT_COUNT);
    const reservation = await reserve(port);
    if (reservation === null) continue;
    if ((await isPortFree(port)) && (await isPortFree(port + BUS_PORT_OFFSET))) {
      if (reservations.push(reservation) > MAX_RESERVATIONS) reservations.shift()?.close();
      return port;
    }
    reservation.close();
  }
  throw new Error(`No free port between ${FIRST_PORT} and ${FIRST_PORT + PORT_COUNT - 1}`);
}

const BLOCK_SIZE = 20;

/**
 * Reserves consecutive ports until this process ends, and returns the first. They lie between the ranges of `--port 0`,
 * because another `up` would take those while the nodes are stopped. `ranges` repeats the block every 100 ports.
 */
export async function reservePorts(ranges = 1) {
  for (;;) {
    const first = randomInt(200, 228 - ranges) * 100 + randomInt(1, 100 / BLOCK_SIZE) * BLOCK_SIZE;
    const blocks = await Promise.all(Array.from({ length: ranges }, (_, i) => reserveBlock(first + 100 * i)));
    if (blocks.every(Boolean)) return first;
  }
}

/** @param {number} first */
async function reserveBlock(first) {
  const ports = Array.from({ length: BLOCK_SIZE }, (_, i) => [first + i, first + i + BUS_PORT_OFFSET]).flat();
  return (await reserve(first + BLOCK_SIZE - 1)) && (await Promise.all(ports.map(isPortFree))).every(Boolean);
}

/**
 * @param {number} port
 * @returns {Promise<boolean>}
 */
export function isPortFree(port) {
  return new Promise((resolve) => {
    const probe = createServer((socket) => socket.destroy());
    probe.once('error', () => resolve(false));
    probe.listen(port, '127.0.0.1', () => probe.close(() => resolve(true)));
  });
}

/**
 * @param {number} port
 * @returns {Promise<import('node:dgram').Socket | null>}
 */
export function reserve(port) {
  return new Promise((resolve) => {
    const socket = createSocket('udp4');
    socket.once('error', () => socket.close(() => resolve(null)));
    socket.bind({ port, address: '127.0.0.1', exclusive: true }, () => resolve(socket.unref()));
  });
}
