/** The commands that select series by their labels. In a cluster they ask all shards. */
import type { Profile } from '../../../base/profiles.js';
import type { Handler } from '../../../commands/handler.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { writeValue } from '../../search/reply-value.js';
import { timeSeriesOf } from '../instance.js';
import { AGGREGATORS, TWA } from '../query/bucket.js';
import { memberQuery, reduceSeries } from '../query/groups.js';
import type { ColumnQuery } from '../query/columns.js';
import { type Selected, type Selection, select } from '../query/selection.js';
import { fail } from '../series-error.js';
import type { Label } from '../storage/labels.js';
import { choiceAt, failArity, indexOf } from './arguments.js';
import { type LabelChoice, readLabelChoice, readMatchers, readRange } from './query-syntax.js';
import { startEntries, startEntry, writeLabels, writeOptionalSample, writeSamples } from './replies.js';

interface Plan {
  readonly selection: Selection;
  write(reply: ReplyWriter, found: readonly Selected[], profile: Profile): void;
}

const byKey = (a: Selected, b: Selected): number => (a.key < b.key ? -1 : 1);

function selecting(parse: (request: Request) => Plan): Handler {
  return (request, reply, db, session) => {
    const { selection, write } = parse(request);
    const { shards, context } = timeSeriesOf(db);
    if (!shards.isNeeded(session)) {
      const scope = { hasSlot: null, mayRead: context.keyPermission(request, session, db.index) };
      return write(reply, select(context, db, selection, scope).sort(byKey), context.engine.profile);
    }
    shards.run(request, reply, session, function* (cluster) {
      const answers = yield* cluster.askAll<Selected[]>(selection);
      return (out) => write(out, answers.flatMap(({ value }) => value).sort(byKey), context.engine.profile);
    });
  };
}

const labelValue = (labels: readonly Label[], name: string): string | undefined =>
  labels.find((label) => label[0] === name)?.[1];

function writeChosen(reply: ReplyWriter, labels: readonly Label[], choice: LabelChoice): void {
  writeLabels(reply, choice === 'all' ? labels : choice.map((name) => [name, labelValue(labels, name)]));
}

function selectionOf(request: Request, filterAt: number, end: number, choice: LabelChoice): Selection {
  return {
    matchers: readMatchers(request, filterAt + 1, end),
    needsLabels: choice === 'all' || choice.length > 0,
    needsLast: false,
    wantsLatest: indexOf(request, 'latest', 1) > 0,
    range: null,
  };
}

export const queryIndex = selecting((request) => ({
  selection: selectionOf(request, 0, request.argc, []),
  write: (reply, found) => writeValue(reply, { set: found.map(({ key }) => key) }),
}));

export const mget = selecting((request) => {
  const filterAt = indexOf(request, 'filter', 1) || failArity(request);
  const choice = readLabelChoice(request);
  return {
    selection: { ...selectionOf(request, filterAt, request.argc, choice), needsLast: true },
    write(reply, found) {
      startEntries(reply, found.length);
      for (const { key, labels, last } of found) {
        startEntry(reply, key, 2);
        writeChosen(reply, labels, choice);
        writeOptionalSample(reply, last);
      }
    },
  };
});

export function mrange(isReversed: boolean): Handler {
  return selecting((request) => {
    const range = readRange(request, 1, isReversed);
    const filterAt = indexOf(request, 'filter', 3) || fail('missing FILTER argument');
    const choice = readLabelChoice(request);
    const groupAt = indexOf(request, 'groupby', 3) || request.argc;
    if (groupAt < filterAt) fail('GROUPBY should always come after filter');
    if (groupAt === filterAt + 1) fail('missing labels for filter argument');
    const selection = selectionOf(request, filterAt, groupAt, choice);
    if (groupAt === request.argc) return { selection: { ...selection, range }, write: rangeWriter(range, choice) };
    if (groupAt + 4 !== request.argc || !request.is(groupAt + 2, 'reduce')) failArity(request);
    const reducer = choiceAt(request, groupAt + 3, AGGREGATORS);
    if (reducer < 1 || reducer === TWA || ['first', 'last'].includes(AGGREGATORS[reducer]))
      fail('Invalid reducer type');
    if (range.aggregators.length > 1) fail('GROUPBY is not allowed with more than one aggregator');
    const write = groupWriter(range, choice, request.text(groupAt + 1), reducer);
    return { selection: { ...selection, range: memberQuery(range), needsLabels: true }, write };
  });
}

function rangeWriter(range: ColumnQuery, choice: LabelChoice): Plan['write'] {
  const aggregators = range.aggregators.map((aggregator) => AGGREGATORS[aggregator]);
  return (reply, found) => {
    startEntries(reply, found.length);
    for (const { key, labels, samples } of found) {
      startEntry(reply, key, reply.resp === 3 ? 3 : 2);
      writeChosen(reply, labels, choice);
      if (reply.resp === 3) writeValue(reply, { map: ['aggregators', aggregators] });
      writeSamples(reply, samples!, aggregators.length);
    }
  };
}

function groupsOf(found: readonly Selected[], name: string): [value: string, members: Selected[]][] {
  const groups = new Map<string, Selected[]>();
  for (const series of found) {
    const value = labelValue(series.labels, name);
    if (value === undefined) continue;
    if (!groups.has(value)) groups.set(value, []);
    groups.get(value)!.push(series);
  }
  return [...groups].sort(([a], [b]) => (a < b ? -1 : 1));
}

function groupWriter(range: ColumnQuery, choice: LabelChoice, name: string, reducer: number): Plan['write'] {
  return (reply, found, profile) => {
    const groups = groupsOf(found, name);
    startEntries(reply, groups.length);
    for (const [value, members] of groups) {
      const keys = members.map(({ key }) => key);
      const labels: Label[] = [[name, value]];
      if (reply.resp === 2) labels.push(['__reducer__', AGGREGATORS[reducer]], ['__source__', keys.join()]);
      startEntry(reply, `${name}=${value}`, reply.resp === 3 ? 4 : 2);
      writeChosen(reply, labels, choice);
      if (reply.resp === 3) {
        writeValue(reply, { map: ['reducers', [AGGREGATORS[reducer]]] });
        writeValue(reply, { map: ['sources', keys] });
      }
      const lists = members.map(({ samples }) => samples!);
      writeSamples(reply, reduceSeries(lists, reducer, range, profile.seriesCountOfNoNumbers));
    }
  };
}
