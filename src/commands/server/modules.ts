/** MODULE. It switches built-in modules on; native code cannot be loaded. */
import { MODULES, moduleVersionIn } from '../../base/modules.js';
import { displayText } from '../../base/text.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { ConnectionApi, Handler } from '../handler.js';
import { helpHandler } from '../help.js';

/** Writes the module list of MODULE LIST and HELLO. */
export function writeModules(reply: ReplyWriter, { modules, profile }: ConnectionApi): void {
  reply.arrayHeader(modules.length);
  for (const { module, path, args } of modules) {
    reply.mapHeader(4);
    for (const text of ['name', MODULES[module].name, 'ver']) reply.bulkText(text);
    reply.integer(moduleVersionIn(profile, module));
    for (const text of ['path', path, 'args']) reply.bulkText(text);
    reply.arrayHeader(args.length);
    for (const arg of args) reply.bulkText(arg);
  }
}

export const moduleList: Handler = (_request, reply, _db, { node }) => writeModules(reply, node);

/** MODULE LOAD path [arg …], MODULE LOADEX path [CONFIG name value …] [ARGS arg …] */
export const moduleLoad: Handler = (request, reply, _db, { node }) => {
  const isExtended = request.is(1, 'loadex');
  const values = new Map<string, string>();
  let at = 3;
  for (; isExtended && at + 2 < request.argc && request.is(at, 'config'); at += 3)
    values.set(request.text(at + 1), request.text(at + 2));
  const isValid = !isExtended || at === request.argc || request.is(at++, 'args');
  const line = [request.text(2)];
  while (at < request.argc) line.push(request.text(at++));
  const error = isValid ? node.runningModules.load(line, values) : 'Syntax error in the arguments of MODULE LOADEX';
  if (error === null) return reply.ok();
  node.log('warning', displayText(error));
  reply.error('ERR Error loading the extension. Please check the server logs.');
};

export const moduleUnload: Handler = (request, reply, _db, { node }) => {
  const reason = node.modules.some(({ module }) => MODULES[module].name === request.text(2))
    ? "the module exports one or more module-side data types, can't unload"
    : 'no such module with that name';
  reply.error(`ERR Error unloading module: ${reason}`);
};

const HELP = [
  'MODULE <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'LIST',
  '    Show the modules that are switched on.',
  'LOAD <path> [<arg> ...]',
  '    Switch on the built-in module with that file name. Native code is never loaded.',
  'LOADEX <path> [[CONFIG NAME VALUE] [CONFIG NAME VALUE]] [ARGS ...]',
  "    LOAD, with values for the module's directives.",
  'UNLOAD <name>',
  '    Fails for a built-in module, which stays on until the server exits.',
];

export const moduleHelp = helpHandler(HELP);
