/**
 * A build plugin that moves Lua's libraries and its debugger into the chunk of learn/playback/lua.ts, which the lab's
 * worker loads before a call that can run a script. The node imports variables instead, which that chunk assigns.
 */
const PARTS = {
  pushLibraries: '../../scripting/libraries/libraries.js',
  Debugger: '../../scripting/debugger/debugger.js',
};
const VARIABLES = 'virtual:lua-parts';
const NAMES = Object.keys(PARTS).join(', ');

export const luaOnDemand = {
  name: 'lua-on-demand',
  enforce: 'pre',
  resolveId(source, importer) {
    const isPart = Object.values(PARTS).includes(source) && importer.includes('/src/node/scripting/');
    return isPart || source === VARIABLES ? VARIABLES : null;
  },
  load: (id) => (id === VARIABLES ? `export let ${NAMES}; export const assign = (all) => ([${NAMES}] = all);` : null),
  transform(code, id) {
    if (!id.endsWith('/src/learn/playback/lua.ts')) return null;
    const imports = Object.entries({ ...PARTS, assign: VARIABLES }).map(
      ([name, at]) => `import { ${name} } from '${at}';`,
    );
    return `${code}\n${imports.join('\n')}\nassign([${NAMES}]);`;
  },
};
