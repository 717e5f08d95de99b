/** Bundles source files with one mutation, for the runners that must run many seeds on it. */
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { mutatedFiles, ROOT } from './exchange.mjs';

/**
 * `entry` is the text of the entry module. With a null `row`, nothing is mutated. `further` has more edits, as for
 * `mutatedFiles`. Only the bundle is written.
 */
export async function bundleWith(row, entry, outfile, further = []) {
  const mutated = row === null ? new Map() : mutatedFiles(row, further);
  const take = ({ path }) => (mutated.has(path) ? { contents: mutated.get(path), loader: 'ts' } : null);
  await build({
    stdin: { contents: entry, resolveDir: ROOT, loader: 'ts' },
    plugins: [{ name: 'mutation', setup: ({ onLoad }) => onLoad({ filter: /\.ts$/ }, take) }],
    outfile,
    bundle: true,
    platform: 'node',
    target: 'node20.19',
    format: 'esm',
    // The bundle is outside the project, and must still find the project's packages.
    define: { 'import.meta.url': JSON.stringify(`${pathToFileURL(ROOT)}/`) },
    banner: {
      js: `import { createRequire as requireIn } from 'node:module'; const require = requireIn('${pathToFileURL(ROOT)}/');`,
    },
    logLevel: 'warning',
  });
}
