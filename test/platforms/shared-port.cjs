/**
 * Imitates macOS and Windows, where 127.0.0.1 can share a port with another program's listener on 0.0.0.0: listening
 * on the port in WILDCARD_PORT succeeds. The listener really gets another port, so it takes no clients.
 */
const { Server } = require('node:net');

const { listen } = Server.prototype;
Server.prototype.listen = function (where, ...rest) {
  const port = Number(process.env.WILDCARD_PORT);
  if (where?.port === port) return listen.call(this, { ...where, port: 0 }, ...rest);
  return listen.call(this, where === port ? 0 : where, ...rest);
};
