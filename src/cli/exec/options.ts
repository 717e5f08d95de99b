/** The options of `sextet exec`. */
import {
  COMPAT_OPTION,
  CONFIG_OPTION,
  DURABILITY_OPTION,
  MAX_NODES,
  MODULES_OPTION,
  PORT_RANGE,
} from '../common-options.js';
import { LIKE_OPTION } from '../like-option.js';
import { choiceOption, flagOption, integerOption, type ParsedOptions, stringOption } from '../subcommand.js';
import { EXPLORE_OPTIONS } from './explore-options.js';

export const EXEC_OPTIONS = {
  standalone: flagOption('--standalone', 'start one server; the default without the next three options'),
  cluster: flagOption('--cluster', 'start a cluster'),
  proxy: flagOption('--proxy', 'start a cluster with a proxy, for clients without cluster support'),
  sentinel: flagOption('--sentinel', 'start a primary, its replicas and three sentinels'),
  rest: flagOption('--rest', "also serve Upstash's REST protocol, from the server or else the cluster"),
  primaries: integerOption('--primaries <n>', 'primaries in the cluster', { min: 1, max: MAX_NODES, defaultText: '3' }),
  replicas: integerOption('--replicas <n>', 'replicas per primary', {
    min: 0,
    max: 100,
    defaultText: '0 in a cluster, 2 with sentinels',
  }),
  port: integerOption('--port <port>', 'port of the standalone server, or else of the first cluster node', {
    ...PORT_RANGE,
    defaultText: 'a free port',
  }),
  password: stringOption('--password <password>', 'require this password'),
  tls: flagOption('--tls', 'accept only TLS connections, with a generated certificate'),
  clock: choiceOption('--clock <clock>', 'with manual, only SEXTET ADVANCE moves the time', ['real', 'manual'], {
    defaultText: 'real',
  }),
  noWarmUp: flagOption('--no-warm-up', 'start sooner; the first use of each command is then slower'),
  like: LIKE_OPTION,
  compat: COMPAT_OPTION,
  durability: DURABILITY_OPTION,
  modules: MODULES_OPTION,
  rdb: stringOption('--rdb <file>', 'load the keys of this RDB file; the file is not changed'),
  dir: stringOption('--dir <dir>', 'keep the data in this directory, and share its server with other processes'),
  checkCluster: flagOption('--check-cluster', 'report the commands that would fail on a cluster'),
  checkAccept: {
    flags: '--check-accept <rule>',
    description: 'accept known findings, such as "cross-slot MGET"; can be repeated',
    parse: (rules: readonly string[]): readonly string[] | null => (rules.length > 0 ? rules : null),
  },
  checkAcceptFile: stringOption('--check-accept-file <file>', 'accept the findings in this file, one rule per line'),
  checkUpdate: flagOption('--check-update', 'add the new findings to that file'),
  checkJson: stringOption('--check-json <file>', 'also write the report to this file as JSON'),
  ...EXPLORE_OPTIONS,
  settings: CONFIG_OPTION,
};

export type ExecOptions = ParsedOptions<typeof EXEC_OPTIONS>;
