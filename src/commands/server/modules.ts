/**
 * MODULE. sextet cannot load native code, so the module list is always empty.
 *
 * Some clients send MODULE LIST on connect to detect JSON or search support.
 */
import type { Handler } from '../handler.js';

export const moduleList: Handler = (_request, reply) => reply.arrayHeader(0);

/** MODULE LOAD path …, MODULE LOADEX path … */
export const moduleLoad: Handler = (request, reply, _db, { node }) => {
  node.log('warning', `Module ${request.text(2)} failed to load: this server runs no native code`);
  reply.error('ERR Error loading the extension. Please check the server logs.');
};

export const moduleUnload: Handler = (_request, reply) =>
  reply.error('ERR Error unloading module: no such module with that name');

const HELP = [
  'MODULE <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'LIST',
  '    Return a list of loaded modules.',
  'LOAD <path> [<arg> ...]',
  '    Load a module library from <path>, passing to it any optional arguments.',
  'LOADEX <path> [[CONFIG NAME VALUE] [CONFIG NAME VALUE]] [ARGS ...]',
  '    Load a module library from <path>, while passing it module configurations and optional arguments.',
  'UNLOAD <name>',
  '    Unload a module.',
  'HELP',
  '    Prints this help.',
];

export const moduleHelp: Handler = (_request, reply) => reply.lines(HELP);
