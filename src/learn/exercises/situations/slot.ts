/**
 * A client routes keys with the student's slots. A wrong slot still reaches the right node one time in three, so each
 * form of key is tried with several words.
 */
import { Harm, type Situation } from '../trial.js';
import { ClientRequest } from './requests.js';

const WORDS = ['a', 'b', '42', 'Moon', 'cart:7', 'Zoë'];

/** Returns the keys in which a word replaces the `*` of a form. */
function keysLike(...forms: string[]): string[] {
  return forms.flatMap((form) => WORDS.map((word) => form.replace('*', word)));
}

function routes(title: string, keys: readonly string[]): Situation {
  return {
    title,
    play(trial) {
      for (const key of keys) {
        const quoted = JSON.stringify(key);
        const owner = new ClientRequest(trial, `GET ${quoted}`).finish().redirectedTo('MOVED');
        if (owner !== null)
          throw new Harm(
            `The client sends the key ${quoted} to the wrong node, and needs a second round trip to reach ${owner}.`,
          );
      }
    },
  };
}

export const SLOT_HASHING: readonly Situation[] = [
  routes('Plain keys', [...keysLike('*', 'user:*'), '']),
  // Slots 5460, 5461, 10922, 10923, 16383 and 0, each with a CRC above 16383.
  routes('Keys at the ends of slot ranges', [
    'key:6902',
    'key:42151',
    'key:6449',
    'key:10804',
    'key:13358',
    'key:24358',
  ]),
  routes('Hash tags', keysLike('user:{*}:name', '{*}:name', 'user:{*}', '{ *}')),
  routes('Empty tags', keysLike('{}*', 'user:{}{*}')),
  routes('Unpaired braces', keysLike('user:{*', '*}:name', 'a}*{b')),
  routes('Several braces', keysLike('{*}{name}', '{{*}}', 'a}b{*}')),
  routes('Line breaks', keysLike('{*\n}', 'a\n{*}')),
];
