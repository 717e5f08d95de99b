export default { test: { include: ['check-cluster/*.test.mjs'], testTimeout: 120_000 } };
