/** Correct nodes that are built differently from the reference solution, as edits of it. */
const REPLICATION = '../starter/js/replication';
const REPLICAS = '../starter/js/replicas';
const withData = [
  'cluster',
  'this.replication = new Replication(',
  'Replication.data = this.data; this.replication = new Replication(',
];

/** @type {Record<string, import('./seed.mjs').Edit[]>} */
export const VARIANTS = {
  'drops its keys for each copy, and waits for its end': [
    withData,
    [
      REPLICATION,
      'this.#isStreaming = true;',
      'this.#isStreaming = true; this.hasSynced = false; Replication.data.clear();',
    ],
  ],
  'holds a copy back until its end, and dismisses its replicas when it is demoted': [
    withData,
    [
      REPLICATION,
      'this.#isStreaming = true;',
      'this.#isStreaming = true; this.held = Number(first.slice(1)) === EMPTY_SNAPSHOT_SIZE ? [] : null;',
    ],
    [REPLICATION, 'if (this.#isStreaming) this.#send', 'if (this.#isStreaming && !this.held) this.#send'],
    [
      REPLICATION,
      "if (name === 'REPLCONF')",
      `if (this.held && name === 'PING') {
         Replication.data.clear();
         for (const write of this.held) this.onWrite(write);
         this.held = null;
       }
       if (this.held && name === 'SET') this.held.push(args);
       else if (name === 'REPLCONF')`,
    ],
    [
      REPLICAS,
      '  async wait(',
      'dismiss() { for (const socket of this.#acknowledged.keys()) socket.destroy(); } async wait(',
    ],
    ['cluster', 'this.importing.clear();', 'this.importing.clear(); this.replicas.dismiss();'],
    [
      'commands',
      '({ replicas, data }) =>',
      "({ replicas, data, primary }) => primary ? new ReplyError('ERR a replica') :",
    ],
  ],
  'has its keys in the snapshot': [
    withData,
    [
      REPLICAS,
      'const reply =',
      // biome-ignore lint/suspicious/noTemplateCurlyInString: source text
      'const EMPTY_SNAPSHOT = `REDIS0009${JSON.stringify([...data])}`; const reply =',
    ],
    [REPLICAS, "for (const [key, value] of data) this.send(['SET', key, value]);", ''],
    [REPLICATION, "[line.split(' '), size]", "[[...line.split(' '), bytes.toString('latin1', end + 9, size)], size]"],
    [
      REPLICATION,
      'if (Number(first.slice(1)) !== EMPTY_SNAPSHOT_SIZE) this.hasSynced = true;',
      `Replication.data.clear();
       if (words[1].startsWith('[')) for (const pair of JSON.parse(words[1])) this.onWrite(['SET', ...pair]);
       this.hasSynced = true;`,
    ],
  ],
};
