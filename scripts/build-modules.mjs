/**
 * Puts each built-in module into a file of its own, so that a server does not read the code of a module that is off.
 *
 *   src/modules/NAME/module.ts ─┬─▶ dist/modules/NAME.cjs    the code, without the core
 *                               └─▶ a facade in each program  the module's plain data; its functions load the file
 *
 * The facade passes the core's classes and functions to the file. A second copy would break `instanceof`, and would
 * make the core's hot paths polymorphic. The core's numbers are inlined instead.
 */
import { createHash } from 'node:crypto';
import { createRequire } from 'node:module';
import { join, relative, sep } from 'node:path';
import { compileFunction } from 'node:vm';

const LIST = 'src/modules/builtin.ts';

const isOfModules = (path) => path.startsWith('src/modules/');
const entryOf = (name) => `src/modules/${name}/module.ts`;

/**
 * @param options the esbuild options that all bundles share
 * @returns the text of each file by module name, the bundled paths, and the esbuild plugin that inserts the facades
 */
export async function buildModules(esbuild, options) {
  const root = options.absWorkingDir;
  const { [LIST]: list, ...core } = await evaluateSources(esbuild, options);
  const stubs = new Map(Object.entries(core).map(([path, exports]) => [path, stubOf(path, exports)]));
  const [files, facades, inputs] = [new Map(), new Map(), []];
  for (const module of list.BUILTIN_MODULES) {
    const { outputFiles, metafile } = await esbuild.build({
      ...options,
      entryPoints: [entryOf(module.name)],
      plugins: [replacing(root, stubs)],
      banner: { js: "(function (require, module, fromCore) { 'use strict';" },
      footer: { js: '})' },
    });
    const code = outputFiles[0].text;
    const header = `// ${createHash('sha256').update(code).digest('hex')}\n`;
    files.set(module.name, header + code);
    facades.set(entryOf(module.name), facadeOf(module, header, code));
    inputs.push(...Object.keys(metafile.inputs));
  }
  return { files, inputs, plugin: replacing(root, facades) };
}

/** Returns the exports of the list of modules, and of each core file that a module imports, by path. */
async function evaluateSources(esbuild, options) {
  const { metafile } = await esbuild.build({ ...options, entryPoints: [LIST] });
  const imported = Object.entries(metafile.inputs)
    .flatMap(([path, { imports }]) => (isOfModules(path) ? imports.map((each) => each.path) : []))
    .filter((path) => path.startsWith('src/') && !isOfModules(path));
  const contents = [LIST, ...new Set(imported)].map((path) => `export * as '${path}' from './${path}';`).join('\n');
  const { outputFiles } = await esbuild.build({ ...options, stdin: { contents, resolveDir: options.absWorkingDir } });
  const bundle = { exports: {} };
  const require = createRequire(join(options.absWorkingDir, 'package.json'));
  compileFunction(outputFiles[0].text, ['require', 'module'])(require, bundle);
  return bundle.exports;
}

/** The numbers come first, because esbuild inlines only the constants that precede all other statements. */
function stubOf(path, exports) {
  const [numbers, others] = [[], []];
  for (const [name, value] of Object.entries(exports))
    if (typeof value === 'number') numbers.push(`export const ${name} = ${value};`);
    else others.push(`export const ${name} = /* @__PURE__ */ fromCore("${path}#${name}");`);
  return [...numbers, ...others].join('\n');
}

function facadeOf(module, header, code) {
  const needed = [...code.matchAll(/fromCore\("([^"#]+)#([^"]+)"\)/g)];
  const exported = `${module.name.replace(/-(.)/g, (_, letter) => letter.toUpperCase())}Module`;
  // A module that is on is loaded at startup, not by a client's first command.
  const { start: _, ...rest } = module;
  return `
    import { loadModuleFile } from '../../server/libraries.js';
    ${needed.map(([, path, name], i) => `import { ${name} as core${i} } from '../../../${path}';`).join('\n')}
    let loaded;
    const load = () => (loaded ??= loadModuleFile('${module.name}', ${JSON.stringify(header)}, {
      ${needed.map(([, path, name], i) => `'${path}#${name}': core${i}`).join(',\n')}
    }).${exported});
    function lazy(...path) {
      let real;
      return (...args) => (real ??= path.reduce((parent, key) => parent[key], load()))(...args);
    }
    export const ${exported} = { ...${literalOf(rest, [])}, start: (context) => load().start?.(context) ?? {} };`;
}

/** Returns the source text of a value, with a lazy function in place of each function. */
function literalOf(value, path) {
  if (typeof value === 'function') return `lazy(${JSON.stringify(path).slice(1, -1)})`;
  if (typeof value === 'string') return JSON.stringify(value);
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value !== 'object' || value === null) return String(value);
  if (Array.isArray(value)) return `[${value.map((item, i) => literalOf(item, [...path, i]))}]`;
  if (value.constructor !== Object) throw new Error(`${path.join('.')} of a module is not plain data`);
  return `{${Object.entries(value).map(([key, item]) => `${JSON.stringify(key)}: ${literalOf(item, [...path, key])}`)}}`;
}

/** An esbuild plugin. `sources` maps paths to their replacements. */
function replacing(root, sources) {
  const filter = new RegExp(`(${[...sources.keys()].map((path) => path.replaceAll('/', '.')).join('|')})$`);
  const load = ({ path }) => ({ contents: sources.get(relative(root, path).replaceAll(sep, '/')) });
  return { name: 'replace-sources', setup: (build) => build.onLoad({ filter }, load) };
}
