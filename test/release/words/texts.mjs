// @ts-check
/** Extracts the text of our files and of the real programs. */
import { parseSync } from 'vite';

/**
 * The text in one of our files. For code, that is its string literals in order, so that a sentence is found however it
 * is split into lines.
 * @param {string} path
 * @param {string} content
 */
export function textOf(path, content) {
  const isCode = /\.[cm]?[jt]sx?$/.test(path) && !/\.d\.[cm]?ts$/.test(path);
  if (!isCode) return content.replace(/\\+(?:[rnt]|x[\da-f]{2})/g, ' ');
  const { program, errors } = parseSync(path, content);
  if (errors.length > 0) throw new Error(`Cannot parse ${path}: ${errors[0].message}`);
  /** @type {string[]} */
  const literals = [];
  collectLiterals(program, literals);
  return literals.join('\n');
}

/** @param {any} node @param {string[]} literals */
function collectLiterals(node, literals) {
  if (node === null || typeof node !== 'object') return;
  if (node.type === 'Literal' || node.type === 'JSXText') {
    if (typeof node.value === 'string') literals.push(node.value);
  } else if (node.type === 'TemplateLiteral') {
    for (const { value } of node.quasis) literals.push(value.cooked ?? value.raw);
    collectLiterals(node.expressions, literals);
  } else for (const field in node) collectLiterals(node[field], literals);
}

/**
 * The printable strings in the `.rodata` and `.data` sections of a 64-bit ELF file. The rest is code and symbols.
 * @param {Buffer} file
 */
export function stringsOfProgram(file) {
  if (file.toString('latin1', 0, 5) !== '\x7fELF\x02') throw new Error('The real programs must be Linux binaries.');
  const header = (/** @type {number} */ index) => Number(file.readBigUInt64LE(0x28)) + index * file.readUInt16LE(0x3a);
  const content = (/** @type {number} */ index) => {
    const start = Number(file.readBigUInt64LE(header(index) + 0x18));
    return file.toString('latin1', start, start + Number(file.readBigUInt64LE(header(index) + 0x20)));
  };
  const names = content(file.readUInt16LE(0x3e));
  return Array.from({ length: file.readUInt16LE(0x3c) }, (_, index) => index)
    .filter((index) => /^\.(?:ro)?data/.test(names.slice(file.readUInt32LE(header(index)))))
    .flatMap((index) => content(index).match(/[\t\n\r -~]{8,}/g) ?? []);
}
