import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createClient } from 'redis';
import { Repository, Schema } from 'redis-om';
import { startServer } from 'sextet';

const schema = new Schema('book', {
  title: { type: 'text' },
  genres: { type: 'string[]' },
  year: { type: 'number', sortable: true },
});

test('Redis OM finds books by word, genre and year', async (t) => {
  const server = await startServer({ modules: 'all' });
  const client = await createClient({ url: server.url }).connect();
  t.after(() => client.quit().then(() => server.close()));

  const books = new Repository(schema, client);
  await books.createIndex();
  await books.save('1', { title: 'Running Water', genres: ['novel'], year: 1907 });
  await books.save('2', { title: 'Born to Run', genres: ['sport', 'non-fiction'], year: 2009 });
  await books.save('3', { title: 'Silent Spring', genres: ['non-fiction'], year: 1962 });

  const years = async (search) => (await search.sortDescending('year').return.all()).map((book) => book.year);
  assert.deepEqual(await years(books.search().where('title').matches('runs')), [2009, 1907]);
  assert.deepEqual(await years(books.search().where('genres').contains('non-fiction').and('year').lt(2000)), [1962]);
  await books.remove('2');
  assert.equal(await books.search().return.count(), 2);
});
