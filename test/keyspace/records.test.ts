/** A collection keeps its contents, and leaks no memory, when its record changes form or moves to another entry. */
import { describe, expect, test } from 'vitest';
import { TestNode } from '../support/test-node.js';

type Element = (i: number) => string[];

// biome-ignore format: a table
const TYPES: [add: string, count: string, element: Element][] = [
  ['SADD', 'SCARD', (i) => [`${i}`]],
  ['SADD', 'SCARD', (i) => [`m${i}`]],
  ['HSET', 'HLEN',  (i) => [`f${i}`, `v${i}`]],
  ['ZADD', 'ZCARD', (i) => [`${i}`, `m${i}`]],
];

describe.each(TYPES)('a collection built by %s (%#)', (add, count, element) => {
  test.each([
    [10, 3],
    [10, 300],
    [600, 3],
    [600, 300],
  ])('with %d elements and a key of %d bytes survives EXPIRE, RENAME and COPY', (size, keyLength) => {
    const server = new TestNode('compat valkey-9');
    const client = server.connect();
    const [key, renamed, copy] = ['a', 'b', 'c'].map((letter) => letter.repeat(keyLength)) as [string, string, string];
    client.cmd('SET other value');
    const before = server.node.engine.arena.used;
    client.run(add, key, ...element(0));
    for (let i = 1; i < size; i += 100)
      client.run(add, key, ...Array.from({ length: Math.min(100, size - i) }, (_, k) => element(i + k)).flat());
    const digest = client.run('DEBUG', 'DIGEST-VALUE', key);
    client.run('EXPIRE', key, '100');
    client.run('RENAME', key, renamed);
    client.run('PERSIST', renamed);
    client.run('COPY', renamed, copy);
    if (add === 'HSET') client.run('HEXPIRE', renamed, '100', 'FIELDS', '1', 'f1');
    expect(client.run(count, renamed)).toBe(`:${size}\r\n`);
    expect(client.run('DEBUG', 'DIGEST-VALUE', copy)).toBe(digest);
    client.run('DEL', renamed);
    client.run('UNLINK', copy);
    server.node.engine.lazyFree.work(() => false);
    expect(server.node.engine.arena.used).toBe(before);
  });
});
