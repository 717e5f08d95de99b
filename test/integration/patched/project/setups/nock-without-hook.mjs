/** Stands for an interceptor from which sextet cannot exempt its connections (src/server/net/unintercepted.ts). */
import './nock.mjs';

delete globalThis.__MSW_INTERNAL_CONNECTION_CONTEXT.run;
