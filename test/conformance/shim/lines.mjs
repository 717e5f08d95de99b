/**
 * Command lines for redis-cli, as shell text. Each one names the port $P, so none can reach another server.
 * The differences that docs/reference/CLI.md lists are not generated.
 */
import fc from 'fast-check';

const list = (text) => text.trim().split(/\s*[|\n]\s*/);

const ADDRESSES = list(`-p $P | -h 127.0.0.1 -p $P | -u redis://127.0.0.1:$P
  -u REDIS://127.0.0.1:$P/1 | -p $P -u 'redis://127.0.0.1/0?socket_timeout=5' | -n 1 -u redis://127.0.0.1:$P/
  -n 1 -u redis://127.0.0.1:$P/0 | -u redis://127.0.0.1/1x -p $P | -p $P -u redis://`);
/** valkey-cli is stricter about ports. */
const SLOPPY_PORTS = list('-p "$P " | -p $P/tcp | -p "" -p $P');
const LOGINS = list(`-a secret | --pass secret --no-auth-warning | -a wrong -a secret | --user alice -a p@ss
  -u redis://wrong@127.0.0.1 -a secret | -a wrong -u redis://alice:p%40ss@127.0.0.1
  --user alice -u redis://p%40ss@127.0.0.1 | -u redis://bob:p%40ss@127.0.0.1 --user alice`);
const NO_LOGINS = ['', '', '--user alice'];
const OPTIONS =
  list(`--raw | --no-raw | --csv | --json | --quoted-json | -2 | -3 | -c | -e | -n 1 | -n "" | -n 01 | -n one
  -r 2 | -r 0 | -r 2x | -i 0.001 | -i 1e-3 | -i "" | -d , | -d "" | -D -- | --insecure | --sni a
  --verbose | --cluster-yes | --cluster-replicas "" | --pattern 's*' | --pattern "" | --show-pushes YES
  --show-pushes maybe | --pipe-timeout 5s | --mono | --no-auth-warning`);
const NEWER_OPTIONS = list('-4 | -t 5 | --count 3');
const OWN_OPTIONS = { real: [], valkey: NEWER_OPTIONS, redis8: [...NEWER_OPTIONS, '--name job'] };
const ACTIONS = list(String.raw`ping | get string | get missing | lrange list 0 -1 | hgetall hash | smembers set
  zrange zset 0 -1 withscores | incr list | nosuch | "get string" | echo "" | echo -n | echo --help | echo é
  echo --env-file=x | echo "$(printf 'caf\351')" | echo "$(printf '\357\277\275')" | -x echo < commands
  -X tag echo tag < commands | --quoted-input echo '"a\x00"' | --eval echo.lua user:1 , 2 | --scan | --scan 0
  --scan --pattern "$(printf '*\351')" | --scan --quoted-pattern '"\x73*"' | --bigkeys | --memkeys | --hotkeys
  --memkeys-samples 2 | --scan --bigkeys | --pipe < commands | --pipe ping < commands | < commands
  --nosuch ping | -n | -x -X tag echo | --ldb ping`);

/** These always run. `isMeasured` ignores digits and repetitions. */
const FIXED_LINES = [
  ...list(String.raw`--user alice -n "" --insecure ping | -u 'redis://127.0.0.1/1?socket_timeout=5' get string
    --rdb saved.rdb BGSAVE | --scan 0 | --raw --csv --raw mget string "$(printf 'caf\351')" --env-file=x
    --bigkeys | --memkeys | --hotkeys | --quoted-input echo '"open' | -X tag echo other
    --ldb --eval write.lua string < steps | --ldb-sync-mode --eval echo.lua a , b < steps`).map((text) => ({ text })),
  { text: '-u redis://wrong@127.0.0.1 -a secret ping', hasPassword: true },
  { text: '-a wrong ping', hasPassword: true },
  { text: '--latency -i 0.05', isMeasured: true },
  { text: '--latency --json -i 0.05', isMeasured: true },
  { text: '--stat -i 0.001 | head -4 | tail -2', isMeasured: true },
  { text: '--latency-history --csv | head -1', isMeasured: true },
].map((line) => ({ ...line, text: `-p $P ${line.text}` }));

/** On these steps, Valkey 9.1 ends the debugging session early and redis-cli 8.8 aborts. */
export const fixedLines = (kind) => FIXED_LINES.filter(({ text }) => kind === 'real' || !text.includes('--ldb'));

export const FILES = {
  commands: 'get string\r\nlrange list 0 -1\r\n',
  'echo.lua': 'local all = {KEYS, ARGV}\nreturn all\n',
  'write.lua': "local length = redis.call('append', KEYS[1], 'x')\nreturn length\n",
  steps: 'step\neval "a" .. "b"\nhelp\ncontinue\nrestart\ncontinue\n',
};

export function generateLines(kind, seed, numRuns) {
  const oneOf = (items) => fc.constantFrom(...items);
  const options = fc.array(oneOf([...OPTIONS, ...OWN_OPTIONS[kind]]), { maxLength: 3 });
  const address = oneOf(kind === 'valkey' ? ADDRESSES : [...ADDRESSES, ...SLOPPY_PORTS]);
  const parts = fc.tuple(options, address, fc.oneof(oneOf(LOGINS), oneOf(NO_LOGINS)), options, oneOf(ACTIONS));
  return fc
    .sample(fc.noBias(parts), { seed, numRuns })
    .map((line) => ({ text: line.flat().join(' '), hasPassword: LOGINS.includes(line[2]) }));
}
