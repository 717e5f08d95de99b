/** Preloaded into a server. On SIGUSR2 it collects garbage and prints the size of what remains. */
process.on('SIGUSR2', () => {
  require('node:v8').setFlagsFromString('--expose-gc');
  require('node:vm').runInNewContext('gc(); gc()'); // the second run waits until the first has freed its buffers
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  console.log(`live ${heapUsed} ${arrayBuffers}`);
});
