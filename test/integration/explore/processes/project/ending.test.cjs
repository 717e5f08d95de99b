const { useServer } = require(`sextet/${process.env.RUNNER}`);

const { describe, it } = globalThis.it ? globalThis : require('node:test');
const options = globalThis.it ? [] : [{ timeout: Number(process.env.LIMIT_MS) }];

describe('explore', () => {
  const server = useServer();
  require('./ending.cjs')((title, run) => it(title, ...options, () => run(server)));
});
