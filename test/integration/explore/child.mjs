/** Runs the lasting program with the given name once, on the server or cluster of `sextet exec`. */
import { ON_CLUSTER, ON_SERVER } from './lasting-programs.mjs';

const { connect, run } = [...ON_SERVER, ...ON_CLUSTER].find(({ name }) => name === process.argv[2]);
const client = await connect({ port: Number(new URL(process.env.REDIS_URL).port) });
await run(client).finally(() => client.disconnect());
