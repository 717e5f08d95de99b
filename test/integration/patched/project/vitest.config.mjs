export default {
  test: { include: ['vitest.test.mjs'], setupFiles: process.env.SETUP, testTimeout: 120_000, hookTimeout: 120_000 },
};
