import { init } from '@sentry/node';

// Without a DSN, Sentry installs nothing. The transport keeps all events in the process.
const transport = () => ({ send: async () => ({}), flush: async () => true });
init({ dsn: 'http://key@127.0.0.1/1', tracesSampleRate: 1, transport });
