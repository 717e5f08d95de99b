/**
 * Command lines and how `sextet` treats them. Scripts depend on these rows, so do not change one.
 *
 * A line is split at spaces, and leading `NAME=value` words are environment variables. The outcome is `help` or
 * `version` (exit code 0), a pattern for the usage error (exit code 2), or the options that the subcommand receives.
 */
export type Outcome = 'help' | 'version' | RegExp | Readonly<Record<string, unknown>>;

// biome-ignore format: a table
export const COMMAND_LINES: readonly (readonly [line: string, outcome: Outcome])[] = [
  ['',                                      'help'],
  ['--help',                                'help'],
  ['-h',                                    'help'],
  ['help',                                  'help'],
  ['help up',                               'help'],
  ['help nothing --at-all',                 'help'],
  ['--version',                             'version'],
  ['-v',                                    'version'],
  ['-v up',                                 'version'],
  ['-V',                                    /^unknown command '-V'$/],
  ['start',                                 /^unknown command 'start'$/],
  ['UP',                                    /^unknown command 'UP'$/],
  ['-- up',                                 /^unknown command '--'$/],
  ['--dir x up',                            /^unknown command '--dir'$/],
  ['--no-color status',                     /^unknown command '--no-color'$/],
  ['--password=secret up',                  /^unknown command '--password'$/],

  ['up --help',                             'help'],
  ['up --detach -h',                        'help'],
  ['rdb --help',                            'help'],
  ['rdb a b --help',                        'help'],
  ['up --help --bogus',                     /^unknown option '--bogus'/],
  ['up --help --nodes 0',                   /^--nodes must be an integer/],
  ['up help',                               /^too many arguments/],
  ['up --version',                          /^unknown option '--version'/],
  ['up -v',                                 /^unknown option '-v'/],

  ['up',                                    { nodes: null, replicas: null, port: null, password: null, tls: false, dir: 'sextet-data', settings: [], detach: false }],
  ['up --nodes 9 --replicas=2 --port 0',    { nodes: 9, replicas: 2, port: 0 }],
  ['up --nodes 1000 --port 65535',          { nodes: 1000, port: 65_535 }],
  ['up --nodes 007',                        { nodes: 7 }],
  ['up --port x --port 7100',               { port: 7100 }],
  ['up --detach --detach --no-color --tls', { detach: true, tls: true }],
  ['up --password=-a=b --dir -',            { password: '-a=b', dir: '-' }],
  ['up --password=',                        { password: '' }],
  ['up --dir status --',                    { dir: 'status' }],
  ['up --config hz=20 --config=save=60',    { settings: [['hz', '20'], ['save', '60']] }],
  ['up --nods 6',                           /^unknown option '--nods'\n\(Did you mean --nodes\?\)$/],
  ['up --node 6',                           /^unknown option '--node'/],
  ['up --pasword=secret',                   /^unknown option '--pasword'/],
  ['up -p 7000',                            /^unknown option '-p'/],
  ['up --color',                            /^unknown option '--color'/],
  ['up --no-detach',                        /^unknown option '--no-detach'/],
  ['up --json',                             /^unknown option '--json'/],
  ['up 7000',                               /^too many arguments/],
  ['up -- 7000',                            /^too many arguments/],
  ['up --detach=yes',                       /^option '--detach' does not take a value$/],
  ['up --port',                             /^option '--port <port>' argument missing$/],
  ['up --dir --detach',                     /^option '--dir <dir>' argument missing; use --dir=VALUE/],
  ['up --dir -- x',                         /^option '--dir <dir>' argument missing/],
  ['up --replicas -1',                      /^option '--replicas <n>' argument missing/],
  ['up --replicas=-1',                      /^--replicas must be an integer from 0 to 1000, got "-1"$/],
  ['up --nodes six',                        /^--nodes must be an integer from 1 to 1000, got "six"$/],
  ['up --nodes 1e1',                        /^--nodes must be an integer/],
  ['up --nodes 1001',                       /^--nodes must be an integer/],
  ['up --port 65536',                       /^--port must be an integer from 0 to 65535/],
  ['up --port=',                            /^--port must be an integer/],
  ['up --config save',                      /name=value/],

  ['SEXTET_NODES=9 SEXTET_REPLICAS=2 up',   { nodes: 9, replicas: 2 }],
  ['SEXTET_PORT=7100 SEXTET_DIR=d up',      { port: 7100, dir: 'd' }],
  ['SEXTET_PORT=x up --port 7200',          { port: 7200 }],
  ['SEXTET_PORT= SEXTET_DIR= up',           { port: null, dir: 'sextet-data' }],
  ['SEXTET_PASSWORD=p SEXTET_TLS=1 up',     { password: null, tls: false }],
  ['SEXTET_PORT=x up',                      /^--port must be an integer/],
  ['SEXTET_PORT=x down',                    { dir: 'sextet-data' }],

  ['status --watch --json --dir d',         { watch: true, json: true, dir: 'd' }],
  ['SEXTET_JSON=yes status',                { json: true }],
  ['SEXTET_JSON=ON status',                 { json: true }],
  ['SEXTET_JSON=no status',                 { json: false }],
  ['SEXTET_JSON=0 status --json',           { json: true }],
  ['status localhost',                      { args: ['localhost'] }],
  ['status a b',                            /^too many arguments/],
  ['down --dir d --no-color',               { dir: 'd' }],
  ['down --port 7000',                      /^unknown option '--port'/],

  ['doctor 7000 --json d --port 7001',      { args: ['7000', 'd'], json: true, port: 7001 }],
  ['doctor --user u --password p --tls',    { user: 'u', password: 'p', tls: true }],
  ['doctor --cacert a --cert b --key c',    { cacert: 'a', cert: 'b', key: 'c', insecure: false }],
  ['SEXTET_USER=u SEXTET_PASSWORD=p SEXTET_TLS=true SEXTET_PORT=1 doctor', { user: 'u', password: 'p', tls: true, port: 1 }],
  ['doctor --watch',                        /^unknown option '--watch'/],

  ['lab',                                   { port: null, pagePort: null, noOpen: false, args: [] }],
  ['lab --page-port 80 --no-open 7000 --insecure', { pagePort: 80, noOpen: true, insecure: true, args: ['7000'] }],
  ['SEXTET_PORT=7000 SEXTET_PASSWORD=p lab', { port: null, password: 'p' }],
  ['lab --open',                            /^unknown option '--open'/],
  ['lab --dir d',                           { dir: 'd' }],

  ['cli 7000 --tls get user:1',             { url: '7000', tls: true, args: ['get', 'user:1'] }],
  ['cli json.get user:1',                   { url: null, args: ['json.get', 'user:1'] }],
  ['cli --eval f user:1 , -1',              { url: null, args: ['user:1', ',', '-1'] }],
  ['cli 7000 --eval f user:1',              { url: '7000', args: ['user:1'] }],

  ['sim story --seeds 3 failover --from=7', { args: ['story', 'failover'], seeds: 3, from: 7 }],
  ['sim --seed 4294967295 --minutes 1440',  { seed: 4_294_967_295, minutes: 1440, from: null }],
  ['SEXTET_SEEDS=5 SEXTET_NODES=8 sim',     { seeds: 5, nodes: 8, replicas: null }],
  ['sim --seed 4294967296',                 /^--seed must be an integer/],
  ['sim --seeds 0',                         /^--seeds must be an integer/],
  ['sim --minutes 0.5',                     /^--minutes must be an integer/],
  ['sim --no-color',                        /^unknown option '--no-color'/],

  ['check-rdb dump.rdb --no-color',         { args: ['dump.rdb'] }],
  ['check-rdb -- --help',                   { args: ['--help'] }],
  ['check-rdb -',                           { args: ['-'] }],
  ['check-rdb -1',                          /^unknown option '-1'$/],
  ['check-rdb dump.rdb --fix',              /^unknown option '--fix'/],
  ['check-aof --fix a.aof',                 { fix: true, until: null, args: ['a.aof'] }],
  ['check-aof a.aof --truncate-to-timestamp 1700000000', { fix: false, until: 1_700_000_000 }],
  ['rdb dump.rdb --csv --top 3',            { args: ['dump.rdb'], csv: true, top: 3 }],
  ['rdb dump.rdb --top 100001',             /^--top must be an integer from 0 to 100000/],
  ['SEXTET_JSON=yes rdb f',                 { json: true, csv: false, stats: false }],
  ['SEXTET_JSON=yes rdb f --csv',           { json: false, csv: true, stats: false }],
  ['SEXTET_JSON=yes rdb f --stats',         { json: false, csv: false, stats: true }],
  ['SEXTET_JSON=yes rdb f --csv --json',    { json: true, csv: true, stats: false }],
];

export function splitLine(line: string): { args: string[]; env: NodeJS.ProcessEnv } {
  const words = line === '' ? [] : line.split(' ');
  const variables = words.filter((word) => word.startsWith('SEXTET_'));
  return { args: words.slice(variables.length), env: Object.fromEntries(variables.map((word) => word.split('='))) };
}
