/** The short form in which `console.log` shows the objects of the API. It never includes a password or a token. */
import { type InspectOptions, inspect } from 'node:util';
import type { RestEndpoint } from '../deploy/rest-endpoint.js';

export const INSPECT: typeof inspect.custom = inspect.custom;

export function summary(name: string, fields: object, options: InspectOptions): string {
  const present = Object.entries(fields).filter(([, value]) => value !== undefined);
  return `${name} ${inspect(Object.fromEntries(present), { ...options, depth: 2, breakLength: 120 })}`;
}

/** Gives a plain object a short form. The method is not enumerable, so that the object still equals a literal. */
export function withSummary<T extends object>(object: T, name: string, fields: object): T {
  const value = (_depth: number, options: InspectOptions): string => summary(name, fields, options);
  return Object.defineProperty(object, INSPECT, { value });
}

export function withHiddenTokens(endpoint: RestEndpoint): RestEndpoint {
  return withSummary(endpoint, 'RestEndpoint', { url: endpoint.url });
}
