/** An application for dev.test.ts. It prints its server's URL or the error, and runs until its stdin closes. */
const { redisUrl } = require('../../../lib/dev.cjs');

redisUrl(JSON.parse(process.argv[2])).then(console.log, ({ code, message }) => console.log(code, message));
process.stdin.resume();
