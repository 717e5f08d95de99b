import { setupServer } from 'msw/node';

const server = setupServer();
const listen = () => server.listen({ onUnhandledFrame: 'error' });

if (process.env.VITEST) {
  const { afterAll, afterEach, beforeAll } = await import('vitest');
  beforeAll(listen);
  afterEach(() => server.resetHandlers());
  afterAll(() => server.close());
} else listen();
