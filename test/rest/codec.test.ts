import fc from 'fast-check';
import { expect, test } from 'vitest';
import { byteString } from '../../src/base/text.js';
import { FORMATS } from '../../src/rest/formats.js';
import { CommandReader, HEAP_FULL } from '../../src/rest/json-commands.js';
import { Transcoder } from '../../src/rest/transcoder.js';

const text = fc.string({ unit: fc.constantFrom(...'a "\\\r\né€😀\0') });
const bytes = fc.oneof(text, fc.uint8Array()).map((value) => Buffer.from(value));
const { reply } = fc.letrec((tie) => ({
  reply: fc.oneof({ maxDepth: 3 }, bytes, fc.integer(), fc.constant(null), fc.array(tie('reply'), { maxLength: 4 })),
}));
const chunkSize = fc.integer({ min: 1, max: 12 });

function respOf(value) {
  if (Array.isArray(value)) return `*${value.length}\r\n${value.map(respOf).join('')}`;
  if (Buffer.isBuffer(value)) return `$${value.length}\r\n${value.toString('latin1')}\r\n`;
  return value === null ? '$-1\r\n' : `:${value}\r\n`;
}

function decoded(value, encoding) {
  if (Array.isArray(value)) return value.map((item) => decoded(item, encoding));
  return Buffer.isBuffer(value) ? value.toString(encoding) : value;
}

function transcode(encoding, resp, size) {
  const transcoder = new Transcoder(FORMATS[encoding], { beginReply: () => true, endReply() {} });
  for (let at = 0; at < resp.length; at += size) transcoder.feed(Buffer.from(resp.slice(at, at + size), 'latin1'));
  return transcoder.output;
}

test('a reply is converted in the same way wherever its bytes are split', () => {
  fc.assert(
    fc.property(reply, chunkSize, (value, size) => {
      const resp = respOf(value);
      expect(JSON.parse(transcode('json', resp, size))).toEqual({ result: decoded(value, 'utf8') });
      expect(JSON.parse(transcode('base64', resp, size))).toEqual({ result: decoded(value, 'base64') });
      expect(transcode('resp2', resp, size)).toBe(resp);
    }),
  );
});

test('an event has all lines of its message, and none of them looks like another message', () => {
  fc.assert(
    fc.property(text, chunkSize, (message, size) => {
      const lines = transcode('events', respOf([1, Buffer.from(message)]), size)
        .slice(0, -2)
        .split('\n');
      const data = lines.map((line) => /^data: ?([^\r]*)$/.exec(line)[1]).join('\n');
      expect(data).toBe(`1,${message.replace(/\r\n?/g, '\n')}`);
      expect(lines.filter((line) => /^data: \S/.test(line))).toHaveLength(1);
    }),
  );
});

test('a long error is converted in parts, and not to base64', () => {
  const error = `ERR ${'€'.repeat(1000)}`;
  expect(JSON.parse(transcode('base64', `-${byteString(error)}\r\n`, 7))).toEqual({ error });
});

test('the reader agrees with JSON.parse, and refuses every truncated body', () => {
  const command = fc.array(fc.oneof(text, fc.double({ noNaN: true, noDefaultInfinity: true }), fc.boolean()), {
    minLength: 1,
  });
  fc.assert(
    fc.property(fc.array(command, { minLength: 1 }), fc.nat(2), fc.nat(), (commands, indent, cut) => {
      const body = byteString(JSON.stringify(commands, null, indent));
      const read = (part) => new CommandReader(part, () => true).readMany();
      expect(read(body)).toEqual(commands.map((args) => args.map((arg) => byteString(String(arg)))));
      expect(read(body.slice(0, cut % body.length)).status).toBe(400);
    }),
  );
});

test('the number of arguments is limited, also by the free heap', () => {
  const body = `[${'1,'.repeat(2 ** 20)}1]`;
  expect(new CommandReader(body, () => false).readOne()).toBe(HEAP_FULL);
  expect(new CommandReader(body, () => true).readOne().text).toContain('Limit: 1048576 arguments');
});
