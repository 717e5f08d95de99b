/** The modes in which the client waits for what other clients do. */
import { check } from '../session.mjs';

/** Some clients print this notice when they begin to listen. */
const lines = (...rows) =>
  new RegExp(`^(Reading messages.*\\n)?${rows.join('\\n').replaceAll('*', '\\*')}(\\nReading messages.*)?$`);

const subscription = (name, args, confirmation, publish, message) =>
  check(name, async (t) => {
    const run = await t.start(`--csv ${args}`, { input: '' }).until(lines(confirmation));
    await t.prints(publish, '1');
    await run.until(lines(confirmation, message));
  });

export const PUBSUB = {
  name: 'pubsub',
  about: 'SUBSCRIBE, PSUBSCRIBE and SSUBSCRIBE',
  checks: [
    ...['-2', '-3'].flatMap((protocol) => [
      subscription(
        `SUBSCRIBE with ${protocol}`,
        `${protocol} subscribe cli:a${protocol}`,
        `"subscribe","cli:a${protocol}",1`,
        `publish cli:a${protocol} news`,
        `"message","cli:a${protocol}","news"`,
      ),
      subscription(
        `PSUBSCRIBE with ${protocol}`,
        `${protocol} psubscribe cli:b${protocol}:*`,
        `"psubscribe","cli:b${protocol}:*",1`,
        `publish cli:b${protocol}:x news`,
        `"pmessage","cli:b${protocol}:*","cli:b${protocol}:x","news"`,
      ),
    ]),
    subscription(
      'SSUBSCRIBE',
      'ssubscribe cli:c',
      '"ssubscribe","cli:c",1',
      'spublish cli:c news',
      '"smessage","cli:c","news"',
    ),
    check('two channels, and PUBSUB NUMSUB', async (t) => {
      await t
        .start('--csv subscribe cli:d cli:e', { input: '' })
        .until(['"subscribe","cli:d",1\n"subscribe","cli:e",2']);
      await t.prints('--csv pubsub numsub cli:e cli:f', '"cli:e",1,"cli:f",0');
      await t.prints('publish cli:f news', '0');
    }),
    check('keyspace notifications', async (t) => {
      await t.configure('notify-keyspace-events', 'K$');
      const run = await t.start('--csv subscribe __keyspace@0__:cli:k', { input: '' }).until(['"subscribe"']);
      await t.prints('set cli:k v', 'OK');
      await run.until(['"message","__keyspace@0__:cli:k","set"']);
    }),
  ],
};

export const MONITOR = {
  name: 'monitor',
  about: 'MONITOR',
  checks: [
    check('a command with its time, database, client and quoted arguments', async (t) => {
      const run = await t.start('monitor', { input: '' }).until(/^OK$/m);
      await t.prints(['set', 'cli:k', 'a "b"\n'], 'OK');
      await run.until(/^\d{10}\.\d{6} \[0 \S+:\d+\] "set" "cli:k" "a \\"b\\"\\n"$/m);
    }),
    check('the commands of a script', async (t) => {
      const run = await t.start('monitor', { input: '' }).until(/^OK$/m);
      await t.prints(['eval', "return redis.call('incr', KEYS[1])", '1', 'cli:n'], '1');
      await run.until(/\] "eval" .*\n[\d.]+ \[0 lua\] "incr" "cli:n"$/m);
    }),
    check('a password is hidden', async (t) => {
      const run = await t.start('monitor', { input: '' }).until(/^OK$/m);
      await t.prints('auth cli-nobody secret', /^WRONGPASS /);
      await run.until(/\] "auth" "\(redacted\)" "\(redacted\)"$/m);
    }),
  ],
};
