import { playOnNode } from '../../support/play-on-node.js';

playOnNode('json', 'loadmodule rejson.so');
