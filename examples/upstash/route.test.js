import assert from 'node:assert/strict';
import { test } from 'node:test';
import { like } from './route.js';

test('each user has two likes an hour', async () => {
  for (const status of [200, 200, 429]) {
    assert.equal((await like('alice')).status, status);
  }
  assert.deepEqual(await (await like('bob')).json(), { likes: 3 });
});
