import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RedisVectorStore } from '@langchain/redis';
import { createClient } from 'redis';
import { startServer } from 'sextet';

// Letter counts stand in for an embedding model.
const embed = (text) => [...'abcdefghijklmnopqrstuvwxyz'].map((letter) => text.split(letter).length - 1);
const embeddings = { embedQuery: async (text) => embed(text), embedDocuments: async (texts) => texts.map(embed) };

test('LangChain retrieves the nearest text, also behind a filter', async (t) => {
  const server = await startServer({ modules: 'all' });
  const redisClient = await createClient({ url: server.url }).connect();
  t.after(() => redisClient.quit().then(() => server.close()));

  const store = new RedisVectorStore(embeddings, { redisClient, indexName: 'menu' });
  await store.addDocuments([
    { pageContent: 'black coffee', metadata: { kind: 'drink' } },
    { pageContent: 'green tea', metadata: { kind: 'drink' } },
    { pageContent: 'green beans', metadata: { kind: 'food' } },
  ]);

  const [nearest] = await store.asRetriever(1).invoke('green bean');
  assert.equal(nearest.pageContent, 'green beans');
  // LangChain stores the metadata as one escaped word, so the filter is a pattern.
  const [drink] = await store.similaritySearch('green bean', 1, '*drink*');
  assert.equal(drink.pageContent, 'green tea');
});
