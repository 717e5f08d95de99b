/** The settings of a sentinel. Each table drives the file parser, the file writer and the matching command. */

/** The periods that SENTINEL DEBUG changes, in milliseconds and in the order of its reply. */
export const DEFAULT_PERIODS = {
  'info-period': 10_000,
  'ping-period': 1000,
  'ask-period': 1000,
  'publish-period': 2000,
  'default-down-after': 30_000,
  'default-failover-timeout': 180_000,
  'tilt-trigger': 2000,
  'tilt-period': 30_000,
  'slave-reconf-timeout': 10_000,
  'min-link-reconnect-period': 15_000,
  'election-timeout': 10_000,
  'script-max-runtime': 60_000,
  'script-retry-delay': 30_000,
};
export type Periods = typeof DEFAULT_PERIODS;

/** The options of the whole sentinel. SENTINEL CONFIG covers all but `deny-scripts-reconfig`. */
export const DEFAULT_GLOBALS = {
  'deny-scripts-reconfig': true,
  'resolve-hostnames': false,
  'announce-hostnames': false,
  'announce-ip': '',
  'announce-port': 0,
  'sentinel-user': '',
  'sentinel-pass': '',
};
export type Globals = typeof DEFAULT_GLOBALS;

/** Returns the default options of one primary, in the order of the file. SENTINEL SET changes them. */
export function defaultOptions(periods: Periods) {
  return {
    'down-after-milliseconds': periods['default-down-after'],
    'failover-timeout': periods['default-failover-timeout'],
    'parallel-syncs': 1,
    'notification-script': '',
    'client-reconfig-script': '',
    'auth-pass': '',
    'auth-user': '',
    'master-reboot-down-after-period': 0,
  };
}
export type Options = ReturnType<typeof defaultOptions>;

/** The script options, with their names in error messages. */
export const SCRIPT_TITLES = {
  'notification-script': 'Notification script',
  'client-reconfig-script': 'Client reconfiguration script',
};

export function isKeyOf<T extends object>(table: T, name: string): name is Extract<keyof T, string> {
  return Object.hasOwn(table, name);
}

/** Returns an option's name in lower case, with Valkey's spelling replaced by Redis'. */
export function optionName(typed: string): string {
  const name = typed.toLowerCase();
  return name === 'primary-reboot-down-after-period' ? 'master-reboot-down-after-period' : name;
}

export function parseYesNo(text: string): boolean | null {
  const word = text.toLowerCase();
  return word === 'yes' || word === 'no' ? word === 'yes' : null;
}

export function formatSetting(value: string | number | boolean): string {
  if (typeof value === 'boolean') return value ? 'yes' : 'no';
  return String(value);
}

/** Epochs are sent as signed 64-bit integers, so a larger one could never be used in an election. */
const EPOCH_MAX = 2n ** 63n - 1n;

export function parseEpoch(text: string): bigint | null {
  if (!/^\d{1,19}$/.test(text)) return null;
  const epoch = BigInt(text);
  return epoch <= EPOCH_MAX ? epoch : null;
}

/** Parses an integer argument of a command. Returns NaN if it is malformed or too large to be exact. */
export function parseWhole(text: string): number {
  const value = /^(0|-?[1-9]\d{0,15})$/.test(text) ? Number(text) : Number.NaN;
  return Number.isSafeInteger(value) ? value : Number.NaN;
}

export function isPort(port: number): boolean {
  return port >= 0 && port <= 65_535;
}
