/**
 * Chooses hash tags. Keys that are used together, directly or through other keys, form a group. A group has one scheme
 * for placing the braces, which depends only on a key's name, so no key gets two different tags.
 *
 *   q:mail:active + q:mail:wait     the first segment, or the first two  ┐
 *   q:mail:active + q:stats         the first segment                    ┴▶ {q}:mail:active
 */
import { isIdentifier, shapeOf } from './key-patterns.js';

/** Beyond this, new keys still narrow the schemes of their own finding, but connect it to no other. */
const MAX_SHAPES = 100_000;

/** Returns the range of segments to put in braces. */
type Scheme = (segments: readonly string[]) => readonly [start: number, end: number];

const isIdentifierBytes = (segment: string): boolean => isIdentifier(Buffer.from(segment, 'latin1').toString());
const only = (i: number | undefined): [number, number] => (i === undefined ? [0, 0] : [i, i + 1]);

const BY_IDENTIFIER = [-1, 2, 1, 0].map(
  (n): Scheme =>
    (key) =>
      only([...key.keys()].filter((i) => isIdentifierBytes(key[i]!)).at(n)),
);
const BY_PREFIX = [8, 7, 6, 5, 4, 3, 2, 1].map(
  (n): Scheme =>
    (key) => [0, n <= key.length ? n : 0],
);
const BY_POSITION = [1, 2, 3, -1].map(
  (n): Scheme =>
    (key) =>
      only([...key.keys()].at(n)),
);
const SCHEMES = [...BY_PREFIX, ...BY_IDENTIFIER, ...BY_POSITION];

/**
 * The segments that a tag may enclose. Resque and many caches put JSON in their keys. Its braces are a hash tag only by
 * accident, and a tag in front of them takes precedence.
 */
function segmentsBeforeJson(name: string): string[] {
  const start = name.search(/\{["}]/);
  const segments = (start < 0 ? name : name.slice(0, start)).split(':');
  return start < 0 || /[{}]/.test(segments.at(-1)!) ? segments : segments.slice(0, -1);
}

export interface HashTag {
  /** Equal for groups that place the braces in the same way. */
  readonly schemeId: number;
  /** A tag with an identifier spreads the keys of different users or jobs over the cluster. */
  readonly hasIdentifier: boolean;
  apply(name: string): string;
}

/** A node of a union-find structure. Only the fields of a root are current. */
export class KeyGroup {
  private parent: KeyGroup | null = null;
  private schemes = SCHEMES;
  private hasBraces = false;
  private sample: readonly string[] = [];

  get root(): KeyGroup {
    let root: KeyGroup = this;
    while (root.parent !== null) root = root.parent;
    if (root !== this) this.parent = root;
    return root;
  }

  merge(group: KeyGroup): void {
    const [root, other] = [this.root, group.root];
    if (root === other) return;
    other.parent = root;
    root.schemes = root.schemes.filter((scheme) => other.schemes.includes(scheme));
    root.hasBraces ||= other.hasBraces;
  }

  /** Keeps the schemes that put all these keys in one slot. */
  narrow(names: readonly string[]): void {
    const { root } = this;
    const keys = names.map(segmentsBeforeJson);
    root.sample = keys[0] ?? root.sample;
    root.hasBraces ||= keys.some((key) => /[{}]/.test(key.join()));
    root.schemes = root.schemes.filter((scheme) => {
      const tagOf = (key: readonly string[]): string => key.slice(...scheme(key)).join(':');
      const tag = tagOf(root.sample);
      return /[^:]/.test(tag) && keys.every((key) => tagOf(key) === tag);
    });
  }

  /** Returns null if a key has braces outside JSON, which could take precedence over the new tag. */
  suggestTag(): HashTag | null {
    const { schemes, hasBraces, sample } = this.root;
    if (hasBraces) return null;
    const [first] = schemes;
    if (first === undefined) return { schemeId: -1, hasIdentifier: false, apply: (name) => `{tag}${name}` };
    // A later identifier comes first, because the prefix may be a namespace such as `app:v1`.
    const best = schemes.find((each) => BY_IDENTIFIER.includes(each) && each(sample)[1] > first(sample)[1]) ?? first;
    return {
      schemeId: SCHEMES.indexOf(best),
      hasIdentifier: sample.slice(...best(sample)).some(isIdentifierBytes),
      apply(name) {
        const key = name.split(':');
        const [start, end] = best(segmentsBeforeJson(name));
        return [...key.slice(0, start), `{${key.slice(start, end).join(':')}}`, ...key.slice(end)].join(':');
      },
    };
  }
}

export class KeyGroups {
  /** `user:1:cart` and `user:2:cart` come from one line of code, so they need the same scheme. */
  private readonly byShape = new Map<string, KeyGroup>();

  /** Records that the keys must share a slot, and adds them to the group. */
  connect(group: KeyGroup, names: readonly string[]): void {
    for (const shape of new Set(names.map(shapeOf))) {
      const known = this.byShape.get(shape);
      if (known !== undefined) known.merge(group);
      else if (this.byShape.size < MAX_SHAPES) this.byShape.set(shape, group);
    }
    group.narrow(names);
  }
}
