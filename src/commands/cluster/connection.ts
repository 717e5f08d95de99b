/** ASKING, READONLY and READWRITE. Each command only updates a session flag, which slots/redirect.ts reads. */
import { ERRORS } from '../../base/errors.js';
import type { Handler } from '../handler.js';
import { inCluster } from './in-cluster.js';

/** ASKING applies to the next command only. See `Session.commandDone`. */
export const asking: Handler = inCluster(({ reply, session }) => {
  session.asking = true;
  reply.ok();
});

/** Valkey also accepts READONLY and READWRITE outside a cluster, for clients with CLIENT CAPA redirect. */
function setReadOnly(isReadOnly: boolean): Handler {
  return (_request, reply, _db, session) => {
    const { clusterApi, profile } = session.node;
    if (clusterApi === null && !profile.readonlyWithoutCluster) return reply.error(ERRORS.CLUSTER_DISABLED);
    session.readOnly = isReadOnly;
    reply.ok();
  };
}

export const readOnly = setReadOnly(true);
export const readWrite = setReadOnly(false);
