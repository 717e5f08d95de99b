/** The modes in which the client waits for what other clients do. */
import { OTHER_DB } from '../servers.mjs';
import { check } from '../session.mjs';

/** The channels differ between checks, because a server may notice late that the last subscriber has gone. */
const subscription = (protocol, prefix) =>
  check(`${prefix.toUpperCase()}SUBSCRIBE with ${protocol}`, async (t) => {
    const channel = `cli:${prefix}${protocol}:x`;
    const name = prefix === 'p' ? channel.replace('x', '?') : channel;
    const publish = prefix === 's' ? 'spublish' : 'publish';
    const head = [`${prefix}message`, ...(prefix === 'p' ? [name] : []), channel];
    const line = (payload) => [...head, payload].map((word) => `"${word}"`).join();
    const confirmation = `"${prefix}subscribe","${name}",1`;

    const run = await t.start(`--csv ${protocol} ${prefix}subscribe ${name}`, { input: '' }).until(confirmation);
    const wire = await t.wire(protocol);
    await wire(`${prefix}subscribe ${name}`, frame(protocol, `${prefix}subscribe`, name, 1));
    await t.prints(`--no-raw ${publish} ${channel}y lost`, '(integer) 0');
    for (const payload of ['"a\\x00\\r\\nb"', 'last'])
      await t.prints(`--no-raw --quoted-input ${publish} ${channel} ${payload}`, '(integer) 2');
    await run.until([confirmation, line('a\\x00\\r\\nb'), line('last')].join('\n'));
    // The client prints a push and an array alike, and cannot unsubscribe.
    await wire(null, frame(protocol, ...head, 'a\0\r\nb'), frame(protocol, ...head, 'last'));
    await wire(`${prefix}unsubscribe ${name}`, frame(protocol, `${prefix}unsubscribe`, name, 0));
    await t.prints(`${publish} ${channel} late`, '1');
    await wire('PING', '+PONG\r\n');
  });

function frame(protocol, ...items) {
  const encoded = items.map((item) => (typeof item === 'number' ? `:${item}\r\n` : `$${item.length}\r\n${item}\r\n`));
  return `${protocol === '-3' ? '>' : '*'}${items.length}\r\n${encoded.join('')}`;
}

export const PUBSUB = {
  name: 'pubsub',
  about: 'SUBSCRIBE, PSUBSCRIBE and SSUBSCRIBE',
  checks: [
    ...['-2', '-3'].flatMap((protocol) => ['', 'p', 's'].map((prefix) => subscription(protocol, prefix))),
    check('each reply counts the remaining subscriptions', async (t) => {
      const wire = await t.wire('-2');
      const replies = (kind, counts) => Object.entries(counts).map(([name, n]) => frame('-2', kind, `cli:${name}`, n));
      await wire('subscribe cli:a cli:b cli:c', ...replies('subscribe', { a: 1, b: 2, c: 3 }));
      await wire('subscribe cli:a', ...replies('subscribe', { a: 3 }));
      await wire('psubscribe cli:p*', ...replies('psubscribe', { 'p*': 4 }));
      await wire('unsubscribe cli:b cli:none cli:a', ...replies('unsubscribe', { b: 3, none: 3, a: 2 }));
      await wire('punsubscribe', ...replies('punsubscribe', { 'p*': 1 }));
      await wire('unsubscribe', ...replies('unsubscribe', { c: 0 }));
    }),
    check('a RESP2 subscriber may send PING, but not GET', async (t) => {
      const wire = await t.wire('-2');
      await wire('subscribe cli:g', frame('-2', 'subscribe', 'cli:g', 1));
      await wire('ping', frame('-2', 'pong', ''));
      await wire('get cli:k', /^-ERR Can't execute 'get'/);
    }),
    check('two channels, and PUBSUB NUMSUB', async (t) => {
      await t.start('--csv subscribe cli:d cli:e', { input: '' }).until('"subscribe","cli:d",1\n"subscribe","cli:e",2');
      await t.start('--csv subscribe cli:e', { input: '' }).until('"subscribe","cli:e",1');
      await t.prints('--csv pubsub numsub cli:d cli:e cli:f', '"cli:d",1,"cli:e",2,"cli:f",0');
    }),
    check('keyspace notifications', async (t) => {
      await t.configure('notify-keyspace-events', 'K$');
      const channel = `"__keyspace@${OTHER_DB}__:cli:k"`;
      const confirmation = `"subscribe",${channel},1`;
      const run = await t.start(`--csv subscribe ${JSON.parse(channel)}`, { input: '' }).until(confirmation);
      // Neither the other database nor the class of DEL is selected.
      await t.given('SET cli:k 1', `SELECT ${OTHER_DB}`, 'SET cli:k v', 'DEL cli:k', 'INCR cli:k');
      await run.until(`${confirmation}\n"message",${channel},"set"\n"message",${channel},"incrby"`);
    }),
  ],
};

/** The runner connects first, so that the monitor shows only `commands`. Each row is a pattern for one line. */
const monitored = (name, commands, rows, first = 'PING') =>
  check(name, async (t) => {
    await t.given(first);
    const run = await t.start('monitor', { input: '' }).until('OK');
    // AUTH is refused, which the monitor also shows.
    for (const command of commands)
      await t.given(command).catch((error) => command[0] === 'auth' || Promise.reject(error));
    await t.given('ping');
    await run.until(/"ping"$/i);
    const times = [...rows, `\\[\\d+ ${CLIENT}\\] "ping"`].map((row) => `\\n[1-9]\\d{9}\\.\\d{6} ${row}`);
    run.expect(new RegExp(`^OK${times.join('')}$`));
  });
const CLIENT = '\\S+:[1-9]\\d*';

export const MONITOR = {
  name: 'monitor',
  about: 'MONITOR',
  checks: [
    monitored(
      'a command with its time, database, client and quoted arguments',
      [['set', 'cli:k', 'a "b"\n\x01'], 'get cli:k'],
      [
        String.raw`\[${OTHER_DB} ${CLIENT}\] "set" "cli:k" "a \\"b\\"\\n\\x01"`,
        String.raw`\[${OTHER_DB} ${CLIENT}\] "get" "cli:k"`,
      ],
      `SELECT ${OTHER_DB}`,
    ),
    monitored(
      'the commands of a script',
      [['eval', "return redis.call('incr', KEYS[1])", '1', 'cli:n']],
      [
        String.raw`\[0 ${CLIENT}\] "eval" "return redis\.call\('incr', KEYS\[1\]\)" "1" "cli:n"`,
        String.raw`\[0 lua\] "incr" "cli:n"`,
      ],
    ),
    monitored(
      'a password is hidden',
      [['auth', 'cli-nobody', 'secret']],
      [String.raw`\[0 ${CLIENT}\] "auth" "\(redacted\)" "\(redacted\)"`],
    ),
  ],
};
