/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

const UNIT = 'unit(M | KM | FT | MI)';
const WITH = 'WITHCOORD? WITHDIST? WITHHASH?';
const ORDER = 'order(ASC | DESC)?';
const COUNT = 'count{COUNT=count:integer ANY?}?';
const OLD_COUNT = 'count{COUNT=count:integer ANY?@6.2.0}?';
const STORE = 'STORE=key#1? STOREDIST=key#2?';
const CENTRE = 'from(FROMMEMBER=member | FROMLONLAT=longitude_latitude{longitude:double latitude:double})';
const SHAPE = `by(circle{BYRADIUS=radius:double ${UNIT}} | box{BYBOX=width:double height:double ${UNIT}})`;

const SEARCH_COST = 'O(log N + C) for N members, C of them in nearby geohash cells; O(K log K) to sort or store K';

const ANY = ['6.2.0', 'Adds the ANY option.'] as const;
const CAPITALS = ['7.0.0', 'Accepts units in upper case.'] as const;

export const geoDocs = (): readonly DocRow[] => [
  [
    'geoadd',
    'O(log N) per member, in a set of N',
    'key#0 condition(NX | XX)?@6.2.0 CH!change?@6.2.0 longitude_latitude_member{longitude:double latitude:double member}*',
    { history: [['6.2.0', 'Adds the CH, NX and XX options.']] },
  ],
  ['geodist', 'O(1)', `key#0 member1 member2 ${UNIT}?`],
  ['geohash', 'O(K) for K given members', 'key#0 member*'],
  ['geopos', 'O(K) for K given members', 'key#0 member*'],
  [
    'georadius',
    SEARCH_COST,
    `key#0 longitude:double latitude:double radius:double ${UNIT} ${WITH} ${OLD_COUNT} ${ORDER} ${STORE}`,
    {
      history: [ANY, CAPITALS],
      deprecated: ['6.2.0', '`GEOSEARCH[STORE] ... BYRADIUS`'],
    },
  ],
  [
    'georadius_ro',
    SEARCH_COST,
    `key#0 longitude:double latitude:double radius:double ${UNIT} ${WITH} ${OLD_COUNT} ${ORDER}`,
    { history: [ANY], deprecated: ['6.2.0', '`GEOSEARCH ... BYRADIUS`'] },
  ],
  [
    'georadiusbymember',
    SEARCH_COST,
    `key#0 member radius:double ${UNIT} ${WITH} ${COUNT} ${ORDER} ${STORE}`,
    {
      history: [CAPITALS],
      deprecated: ['6.2.0', '`GEOSEARCH[STORE] ... FROMMEMBER ... BYRADIUS`'],
    },
  ],
  [
    'georadiusbymember_ro',
    SEARCH_COST,
    `key#0 member radius:double ${UNIT} ${WITH} ${COUNT} ${ORDER}`,
    { deprecated: ['6.2.0', '`GEOSEARCH ... FROMMEMBER ... BYRADIUS`'] },
  ],
  ['geosearch', SEARCH_COST, `key#0 ${CENTRE} ${SHAPE} ${ORDER} ${COUNT} ${WITH}`, { history: [CAPITALS] }],
  [
    'geosearchstore',
    SEARCH_COST,
    `destination#0 source#1 ${CENTRE} ${SHAPE} ${ORDER} ${COUNT} STOREDIST?`,
    { history: [CAPITALS] },
  ],
];
