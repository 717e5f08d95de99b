/** Case does not matter in any alphabet, in any profile. */
import { describe, expect, test } from 'vitest';
import { encodeUtf8 } from '../../../src/modules/search/text/characters.js';
import { startSearch } from './start.js';

describe.each(['redis-7.0', 'redis-8'])('in %s', (profile) => {
  function start() {
    const server = startSearch(profile, 'search-default-dialect 2');
    server.call('FT.CREATE i STOPWORDS 1 ÜBER SCHEMA t TEXT SORTABLE f TAG exact TAG CASESENSITIVE');
    server.call('FT.SYNUPDATE i drinks CAFÉ Кофе');
    server.call('HSET a f Österreich,ΕΛΛΆΔΑ exact Öl t', 'Émile über Café');
    server.call('HSET b f Osterreich exact öl t', 'écluse cafe');
    return server;
  }

  test.each([
    'émile',
    'ÉMILE',
    '"ÉMILE CAFÉ"',
    'ÉMI*',
    '*FÉ',
    '*ÉMI*',
    "w'CAF?' -cafe",
    "w'?mile'",
    '%ÉMILÉ%',
    'КОФЕ',
    'Über émile',
    '$name',
    '@f:{österreich}',
    '@f:{ελλάδα}',
    '@f:{ÖST*}',
    '@f:{*ΆΔΑ}',
    "@f:{w'Ε????Α'}",
    '@exact:{Öl}',
  ])('%s finds its document', (query) => {
    expect(start().call('FT.SEARCH i', query, 'NOCONTENT', 'PARAMS', '2', 'name', 'ÉMILE')).toEqual([1, 'a']);
  });

  test('sorting, highlighting, corrections and suggestions ignore case', () => {
    const { call, raw } = start();
    expect(call('FT.SEARCH i * NOCONTENT SORTBY t')).toEqual([2, 'b', 'a']);
    expect(raw('FT.SEARCH i émile HIGHLIGHT')).toContain('<b>Émile</b>');
    call('FT.DICTADD d İÇEL');
    expect(raw('FT.SPELLCHECK i ÉMILO')).toContain('\némile\r');
    expect(raw('FT.SPELLCHECK i İçen TERMS INCLUDE d')).toContain('İÇEL');
    call('FT.SUGADD s οδός 1');
    expect(raw('FT.SUGGET s ΟΔΌΣ')).toContain('οδός');
  });
});

test('the stop words and synonyms that an earlier release stored are folded', () => {
  const { node, call } = startSearch('redis-7.0');
  call('FT.CREATE model SCHEMA t TEXT');
  const { catalog } = node.node.engine.moduleInstance('search');
  const definition = { ...catalog.resolve('model').definition, name: 'i', stopWords: [encodeUtf8('Über')] };
  const synonyms = new Map(['Öl', 'oil'].map((term) => [encodeUtf8(term), ['g']]));
  catalog.apply({ kind: 'create', definition, synonyms, skipScan: false });
  call('HSET a t oil');
  expect(call('FT.SEARCH i', 'über öl', 'NOCONTENT')).toEqual([1, 'a']);
});
