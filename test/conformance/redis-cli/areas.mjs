/**
 * The areas of `npm run conformance:cli`, in the order of a run. An area has either `checks` for one server
 * (`session.mjs`), or a `suite` for a cluster (`cluster.mjs`).
 * Each area needs a corruption in `faults.mjs`. Users' files of known failures depend on the names of the checks.
 */
import { PASSWORDS, SOCKETS, TLS, USERS } from './areas/access.mjs';
import { COMMANDS, STDIN, TRANSACTIONS } from './areas/commands.mjs';
import { CREATE } from './areas/create.mjs';
import { FIX, IMPORT } from './areas/fix.mjs';
import { ANALYSES, PIPE, SCAN } from './areas/keyspace.mjs';
import { MONITOR, PUBSUB } from './areas/listening.mjs';
import { REDIRECTS } from './areas/redirects.mjs';
import { REPLICATION } from './areas/replication.mjs';
import { FORMATS, RESP2, RESP3 } from './areas/replies.mjs';
import { RESHARD } from './areas/reshard.mjs';
import { SCRIPTS } from './areas/scripts.mjs';
import { STATISTICS } from './areas/statistics.mjs';

export const AREAS = [
  COMMANDS,
  STDIN,
  RESP2,
  RESP3,
  FORMATS,
  TRANSACTIONS,
  PUBSUB,
  MONITOR,
  PIPE,
  SCAN,
  SCRIPTS,
  REPLICATION,
  ANALYSES,
  STATISTICS,
  PASSWORDS,
  USERS,
  TLS,
  SOCKETS,
  REDIRECTS,
  CREATE,
  RESHARD,
  FIX,
  IMPORT,
];
