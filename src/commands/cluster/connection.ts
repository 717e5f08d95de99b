/** ASKING, READONLY and READWRITE. Each command only updates a session flag, which slots/redirect.ts reads. */
import type { Handler } from '../handler.js';
import { inCluster } from './in-cluster.js';

/** ASKING applies to the next command only. See `Session.commandDone`. */
export const asking: Handler = inCluster(({ reply, session }) => {
  session.asking = true;
  reply.ok();
});

export const readOnly: Handler = inCluster(({ reply, session }) => {
  session.readOnly = true;
  reply.ok();
});

export const readWrite: Handler = inCluster(({ reply, session }) => {
  session.readOnly = false;
  reply.ok();
});
