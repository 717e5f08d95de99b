module.exports = { roots: ['jest'], globalSetup: 'sextet/global-setup', transform: {}, testTimeout: 120_000 };
