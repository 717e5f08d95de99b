/** Each row takes out one safeguard of the proxy. proxy-sim.mjs runs them. */

// biome-ignore format: a table
export const PROXY_MUTATIONS = [
  // invariant and name, file, original, replacement, and the first seed to try
  ['P1-replies-as-they-arrive',   'proxy/clients/pipeline.ts',   'call !== this.queue.peekFront()',           'false',                  2],
  ['P2-lost-writes-repeated',     'proxy/routing/retry.ts',      "failure.kind === 'lost' && !isRepeatable",  'false',                  14],
  ['P3-tasks-do-not-wait',        'proxy/clients/dispatch.ts',   "!client.pipeline.isEmpty && spec.name !== 'ping'", "!client.pipeline.isEmpty && spec.name !== 'mset'", 40],
  ['P4-abandoned-writes-retried', 'proxy/clients/client.ts',     'this.hasLeft = true;',                      'this.isClosing = true;', 1],
  ['P4-late-redirects-followed',  'proxy/clients/forwarder.ts',  'call.delayMs > 0 || this.isLate(call)',     'call.delayMs > 0',       33],
  ['P4-late-admission',           'proxy/clients/forwarder.ts',  'client.isAbandoned &&',                     'false &&',               25],
  ['P5-private-links-kept',       'proxy/clients/client.ts',     'users--;\n    this.privateLinks.close();',  'users--;',               1],
  ['P6-recovery-never-ends',      'proxy/clients/forwarder.ts',  'isRecovering = next !== null',              'isRecovering = true',    1],
];
