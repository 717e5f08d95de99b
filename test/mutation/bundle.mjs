/** Bundles source files with one mutation, for the runners that must run many seeds on it. */
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { exchanged, ROOT } from './exchange.mjs';

/** `entry` is the text of the entry module. With a null `row`, nothing is mutated. Only the bundle is written. */
export async function bundleWith(row, entry, outfile) {
  const mutation = row === null ? null : exchanged(row);
  const take = (asked) => (asked.path === mutation?.path ? { contents: mutation.contents, loader: 'ts' } : null);
  await build({
    stdin: { contents: entry, resolveDir: ROOT, loader: 'ts' },
    plugins: [{ name: 'mutation', setup: ({ onLoad }) => onLoad({ filter: /\.ts$/ }, take) }],
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node20.19',
    format: 'esm',
    // The bundle is outside the project, and must still find the project's packages.
    define: { SEXTET_VERSION: '"mutant"', 'import.meta.url': JSON.stringify(`${pathToFileURL(ROOT)}/`) },
    banner: {
      js: `import { createRequire as requireIn } from 'node:module'; const require = requireIn('${pathToFileURL(ROOT)}/');`,
    },
    logLevel: 'warning',
  });
}
