/** A Vite plugin that writes LICENSES.txt for the packages in the site's scripts. The lab has a file of its own. */
import { relative, sep } from 'node:path';
import { packageLicencesOf } from '../scripts/licences.mjs';
import { ROOT } from './pages.mjs';

export const notices = {
  name: 'sextet-notices',
  generateBundle(_, bundle) {
    const inputs = Object.values(bundle)
      .flatMap(({ modules = {} }) => Object.entries(modules))
      .filter(([id, { renderedLength }]) => renderedLength > 0 && !id.startsWith('\0')) // \0 marks a virtual module
      .map(([id]) => relative(ROOT, id).replaceAll(sep, '/'));
    this.emitFile({ type: 'asset', fileName: 'LICENSES.txt', source: packageLicencesOf(inputs, ROOT) });
  },
};
