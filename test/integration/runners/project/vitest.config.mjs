export default {
  test: {
    include: ['vitest/*.test.mjs'],
    globals: true,
    globalSetup: 'sextet/global-setup',
    alias: { ioredis: 'sextet/ioredis' },
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
};
