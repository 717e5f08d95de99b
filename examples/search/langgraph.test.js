import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Annotation, START, StateGraph } from '@langchain/langgraph';
import { RedisSaver } from '@langchain/langgraph-checkpoint-redis';
import { startServer } from 'sextet';

const workflow = new StateGraph(Annotation.Root({ order: Annotation() }))
  .addNode('pack', ({ order }) => ({ order: `${order}, packed` }))
  .addNode('ship', ({ order }) => ({ order: `${order}, shipped` }))
  .addEdge(START, 'pack')
  .addEdge('pack', 'ship');

test('LangGraph resumes a thread from its checkpoint, and lists its history', async (t) => {
  const server = await startServer({ modules: 'all' });
  const checkpointer = await RedisSaver.fromUrl(server.url);
  t.after(() => checkpointer.end().then(() => server.close()));

  const graph = workflow.compile({ checkpointer, interruptBefore: ['ship'] });
  const thread = { configurable: { thread_id: 'order-1' } };
  assert.equal((await graph.invoke({ order: 'tea' }, thread)).order, 'tea, packed');
  await graph.invoke({ order: 'coffee' }, { configurable: { thread_id: 'order-2' } });
  assert.deepEqual(await graph.invoke(null, thread), { order: 'tea, packed, shipped' });

  const steps = [];
  for await (const state of graph.getStateHistory(thread)) steps.push(state.metadata.step);
  assert.deepEqual(steps.sort(), [-1, 0, 1, 2]);
  assert.match(await server.command('INFO', 'commandstats'), /ft\.search:.*failed_calls=0/i);
});
