/** Stream node layout after adding, deleting and trimming. DUMP must match Redis 7.0.15 byte for byte. */
import { playOnNode } from '../../support/play-on-node.js';

playOnNode('stream-nodes');
