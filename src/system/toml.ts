/** The one import of the TOML parser, for shake.toml and sextet.toml. */
export { parse, TomlError } from 'smol-toml';
