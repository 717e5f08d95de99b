/** Stream entries and blocked readers, compared with Redis 7.0.15. Propagation is tested in propagation.test.ts. */
import { playDialogues } from '../../support/play-dialogues.js';
import { playOnNode } from '../../support/play-on-node.js';

playOnNode('streams');
playDialogues('streams');
