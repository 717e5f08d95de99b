import { createRequire } from 'node:module';
import { HttpInstrumentation } from '@opentelemetry/instrumentation-http';
import { NetInstrumentation } from '@opentelemetry/instrumentation-net';
import { NodeSDK } from '@opentelemetry/sdk-node';

// Nothing leaves the process.
for (const signal of ['METRICS', 'LOGS']) process.env[`OTEL_${signal}_EXPORTER`] = 'none';
const traceExporter = { export: (_, done) => done({ code: 0 }), shutdown: async () => {} };
const instrumentations = [new NetInstrumentation(), new HttpInstrumentation()];
new NodeSDK({ traceExporter, instrumentations, autoDetectResources: false }).start();

// An instrumentation patches its module when that is required.
for (const name of ['net', 'http']) createRequire(import.meta.url)(name);
