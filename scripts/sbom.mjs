/**
 * Builds a CycloneDX 1.5 bill of materials for a bundle. sextet has no dependencies to install, so `npm audit` in a
 * user's project cannot see what it contains. The document has no time or serial number, which keeps builds identical.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundledPackages, IN_BINARY } from './licences.mjs';

function componentOf({ name, version, license }) {
  const purl = `pkg:npm/${name.replace('@', '%40')}@${version}`;
  return { type: 'library', 'bom-ref': purl, name, version, purl, licenses: [{ expression: license }] };
}

/** `inputs` are the paths of the bundled files, and `root` is the project directory. */
export function sbomOf(inputs, root) {
  const components = bundledPackages(inputs, root).map((manifest) => ({
    ...componentOf(manifest),
    components: IN_BINARY[manifest.name]?.map(({ name, version, license }) => ({
      type: 'library',
      name,
      version,
      licenses: [{ expression: license }],
    })),
  }));
  // No package URL: the name `sextet` in the npm registry belongs to another project.
  const { name, version, licenses } = componentOf(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')));
  const document = {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { type: 'application', 'bom-ref': name, name, version, licenses } },
    components,
    dependencies: [{ ref: name, dependsOn: components.map(({ purl }) => purl) }],
  };
  return `${JSON.stringify(document, null, 2)}\n`;
}
