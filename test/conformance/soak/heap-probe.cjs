/** Preloaded into a server. On SIGUSR2 it collects garbage and prints the size of the objects and buffers that remain. */
process.on('SIGUSR2', () => {
  require('node:v8').setFlagsFromString('--expose-gc');
  require('node:vm').runInNewContext('gc(); gc()'); // the second collection waits until the first has freed its buffers
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  console.log(`live ${heapUsed} ${arrayBuffers}`);
});
