import type { ClientHost } from '../client/client-host.js';

/** 52 random bits, in characters that are valid in a key or a connection's name. */
export function randomId(host: ClientHost): string {
  return Math.floor(host.random() * 2 ** 52).toString(36);
}
