import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { HttpClient, originOf } from '../../../src/explore/race/http-client.js';
import { readHttpFile } from '../../../src/explore/race/http-file.js';
import { addEnvironment } from '../../../src/explore/race/variables.js';

function fileOf(content) {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-race-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const files = { 'a.http': content, 'part.txt': '{{who}}', 'http-client.env.json': '{"dev": {"v": 2, "who": "x"}}' };
  for (const [name, each] of Object.entries(files)) writeFileSync(join(dir, name), each);
  return readHttpFile(join(dir, 'a.http'));
}

const SAMPLE = `@who = Émile & co
# @name login
// @setup
POST /v{{v}}/login HTTP/1.1
Authorization: Basic ann pass
Content-Type: application/x-www-form-urlencoded

a = {{%who}} &
b = 1 2

> {%
  client.global.set("next", response.headers.valueOf("Location"));
%}

### Add an item
PUT {{next}}
    ?id={{login.response.body.$.items[0].id}}
# a comment
Content-Type: multipart/form-data; boundary=x

< ./part.txt
<@ ./part.txt

<> earlier.200.json
###
# @skip
WEBSOCKET ws://localhost
###
# @no-cookie-jar
/café
`;

test.each([
  ['LF', SAMPLE],
  ['CRLF and a BOM', `\ufeff${SAMPLE.replaceAll('\n', '\r\n')}`],
  ['UTF-16', Buffer.from(`\ufeff${SAMPLE}`, 'utf16le')],
])('a file with %s sends its requests', async (_, content) => {
  const seen = [];
  const server = createServer(async (request, response) => {
    const { method, url, headers } = request;
    seen.push([method, url, headers.authorization ?? headers.cookie, await text(request)]);
    response.writeHead(302, { location: '/cart', 'set-cookie': ['s=1; HttpOnly', 'old=; Max-Age=0'] });
    response.end('{"items": [{"id": 9007199254740993}]}');
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const file = fileOf(content);
  addEnvironment(file, 'dev');
  const client = new HttpClient(file, new URL(`http://127.0.0.1:${server.address().port}`));
  for (const request of file.requests) await client.send(request);
  expect(file.requests.map(({ name }) => name)).toEqual(['login', 'Add-an-item', 'GET-café']);
  expect(seen).toEqual([
    ['POST', '/v2/login', 'Basic YW5uOnBhc3M=', 'a=%C3%89mile%20%26%20co&b=1%202'],
    ['PUT', '/cart?id=9007199254740993', 's=1', '{{who}}\r\nÉmile & co\r\n'],
    ['GET', '/caf%C3%A9', undefined, ''],
  ]);
});

test.each([
  ['', 'no request to race'],
  ['curl localhost', ':1: expected an HTTP request'],
  ['POST /a\n{"a": 1}', ':2: expected a header'],
  ['POST /a\n\nGET /b', ':3: put ### before'],
  ['# @setpu\nGET /a', ':1: @setpu is not supported'],
  ['GET http://shop.invalid/a', 'Use http://localhost'],
  ['GET localhost:1/a\n###\nGET localhost:2/a', ':3: all requests must go to'],
  ['GET /{{a}}', '{{a}} is not defined'],
  ['@a = {{a}}\nGET /{{a}}', 'refers to itself'],
  ['GET /{{$aadToken}}', 'is not supported'],
  ['# @name a\nGET /a\n###\nGET /{{a.response.body.$.id}}', 'with "# @setup"'],
  ['# @name a\n# @setup\nGET /a\n###\nGET /{{a.response.body.$..id}}', 'Use a path such as'],
  ['GET /a\n\n> {% client.global.set("a", f()) %}', ':3: a response handler may only'],
  ['GET /a\n\n> {% client.global.clearAll() %}', ':3: a response handler may only'],
  ['GET /a\n\n> {% if (f()) { client.global.set("a", response.body.a) } %}', 'unconditional'],
  ['GET /a\n\n> {% f() %}\nGET /b\n\n> {% f() %}', 'must end its block'],
  ['GET /a\n\n> handler.js', ':3: a response handler may only'],
  ['GET /a\n\n# @skip\n### b\nDELETE /b', ':3: no request follows @skip'],
  ['# @setup\n### a\nGET /a', ':1: no request follows @setup'],
  ['# @skip\nGET /a\n// @name b\n###\nGET /b', ':3: no request follows @name'],
  ['### a\n# @setup\nGET /a\n###\n# @name a\nGET /b\n###\nGET /{{a.response.body.$.id}}', 'needs a-2 to run first'],
  ['POST /a\n\n< missing.json', 'Cannot open file'],
])('%j is refused before anything is sent', (content, message) => {
  expect(() => originOf(fileOf(content))).toThrow(message);
});

test('a handler may have statements that set no variable', () => {
  const { requests } = fileOf(`GET /a

> {%
  client.test("if it's global, see http://localhost", function () {
    client.assert(response.status === 200 && response.body.a, 'failed');
    client.global.set("a", response.body.a); // client.global.set("b", response.body.b);
  });
  /* client.global.set("c", response.body.c); */
  if (response.body.a) client.log(client.global.get("a"));
%}`);
  expect([...requests[0].captures]).toEqual([['a', 'body.$.a']]);
});

test.each(['Log in', 'Log-in'])('"%s" refers to a request by its title', (name) => {
  expect(originOf(fileOf(`### Log in \n# @setup\nPOST /a\n###\nGET /{{${name}.response.body.$.id}}`))).toBeNull();
});

test('the tags of a request that was commented out apply to no other', () => {
  const { requests } = fileOf('# @author Ann\n# @name = Ann\n###\nGET /a\n\n# @skip\n# GET /b\n###\nGET /c');
  expect(requests.map(({ name }) => name)).toEqual(['GET-a', 'GET-c']);
});
