import { playOnNode } from '../../support/play-on-node.js';

playOnNode('valkey-9', 'compat valkey-9');
playOnNode('redis-8', 'compat redis-8');
