/** The cluster proxy as the backend of the REST endpoint. Commands run as the user of `--auth-user`. */
import type { ClusterProxy } from '../../proxy/proxy.js';
import { feedText, type RestBackend } from './backend.js';

export function proxyBackend(proxy: ClusterProxy): RestBackend {
  const { settings } = proxy;
  return {
    host: proxy.host,
    settings: {
      port: settings['rest-port'],
      bind: settings['rest-bind'],
      token: settings['rest-token'],
      readOnlyToken: settings['rest-readonly-token'],
      backlog: settings['tcp-backlog'],
      keepAliveSeconds: settings.tcpkeepalive,
    },
    limits: () => ({
      bodyBytes: settings['client-query-buffer-limit'],
      argumentBytes: settings['proto-max-bulk-len'],
      uploadBytes: settings['maxmemory-clients'] / proxy.workers.count,
    }),
    describe(request) {
      const spec = proxy.catalog.find(request);
      // A node lets EVAL_RO call commands such as CLUSTER DELSLOTS, and does not know which token sent it.
      return spec?.isScript && spec.isReadOnly ? { ...spec, isReadOnly: false } : spec;
    },
    accept(link) {
      const client = proxy.accept(link);
      if (client === null) return null;
      return {
        logIn() {
          client.setSession(proxy.ownLogin, 2);
          if (proxy.ownLogin.password !== null) client.isAuthenticated = true;
          return true;
        },
        touch: () => void (client.activeAt = proxy.nowMs),
        send: (requests) => feedText(requests, proxy.shared, (length) => proxy.received(client, length)),
        gone: () => proxy.gone(client),
      };
    },
  };
}
