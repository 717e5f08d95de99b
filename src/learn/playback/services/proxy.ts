/** Runs a proxy in front of a cluster. */
import { ProxyMachine } from '../../../sim/proxy/machine.js';
import { PROXY_PORT, runningSnapshot, type Service } from './service.js';

export const SERVICE: Service = {
  start(sim) {
    new ProxyMachine(sim, PROXY_PORT, [...sim.machines]).boot();
  },
  snapshot(machine, stopped) {
    if (!(machine instanceof ProxyMachine)) return stopped;
    return { ...(machine.proxy === null ? stopped : runningSnapshot(machine, stopped)), kind: 'proxy' };
  },
};
