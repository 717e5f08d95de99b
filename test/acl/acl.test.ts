/** ACL commands and permissions, compared with recordings of redis-server 7.0.15, with one client and with several. */
import { playDialogues } from '../support/play-dialogues.js';
import { playOnNode } from '../support/play-on-node.js';

playOnNode('acl');
playDialogues('acl');
