/** Every service, for callers that need not load them on demand. */
import { SERVICE as proxy } from './proxy.js';
import { SERVICE as sentinel } from './sentinel.js';
import type { Service, ServiceName } from './service.js';

export const SERVICES: Readonly<Record<ServiceName, Service>> = { proxy, sentinel };
