/**
 * The areas of `npm run conformance:cli`, in the order of a run. An area has either `checks` for one server
 * (`session.mjs`), or a `suite` that starts a cluster. Each area needs a row in `faults.mjs`.
 */
import { PASSWORDS, SOCKETS, TLS, USERS } from './areas/access.mjs';
import { COMMANDS, STDIN, TRANSACTIONS } from './areas/commands.mjs';
import { checkCreate } from './areas/create.mjs';
import { checkFix, checkImport } from './areas/fix.mjs';
import { ANALYSES, PIPE, SCAN } from './areas/keyspace.mjs';
import { MONITOR, PUBSUB } from './areas/listening.mjs';
import { checkRedirects } from './areas/redirects.mjs';
import { REPLICATION } from './areas/replication.mjs';
import { FORMATS, RESP2, RESP3 } from './areas/replies.mjs';
import { checkResharding } from './areas/reshard.mjs';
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
  { name: 'redirects', about: '-c with MOVED and ASK', suite: checkRedirects },
  { name: 'create', about: '--cluster create, check, info and call', suite: checkCreate },
  {
    name: 'reshard',
    about: '--cluster reshard, rebalance, add-node, del-node, set-timeout and backup',
    suite: checkResharding,
  },
  { name: 'fix', about: '--cluster fix', suite: checkFix },
  { name: 'import', about: '--cluster import', suite: checkImport },
];
