/** Keeps the nodes in HELD_NODES from starting. They end with a signal, or when `up` exits and closes their stdin. */
const { readFileSync, writeFileSync } = require('node:fs');
const { basename } = require('node:path');

const { HELD_NODES, SEXTET_NODE } = process.env;
if (SEXTET_NODE && HELD_NODES.split(',').includes(basename(SEXTET_NODE))) {
  writeFileSync('held', '');
  readFileSync(0);
  process.exit(1);
}
