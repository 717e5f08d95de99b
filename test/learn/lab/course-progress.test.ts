import { expect, test } from 'vitest';
import { CourseProgress } from '../../../src/learn/lab/page/story/course-progress.js';

test('progress survives a reload, never falls, ignores unknown values and can be reset', () => {
  const items = new Map([['sextet-lab-lesson:tie', '<img>']]);
  const store = {
    getItem: items.get.bind(items),
    setItem: items.set.bind(items),
    removeItem: items.delete.bind(items),
  };
  const visit = () => new CourseProgress(() => store);
  for (const status of ['started', 'solved', 'shown'] as const) visit().reach('slots', status);
  expect(['slots', 'tie'].map((name) => visit().statusOf(name))).toEqual(['solved', undefined]);
  visit().reset('slots');
  expect(visit().statusOf('slots')).toBeUndefined();
});

test("only the link of the student's own answer earns a status after a reload", () => {
  const items = new Map<string, string>();
  const store = { getItem: (key) => items.get(key) ?? null, setItem: items.set.bind(items) };
  const visit = () => new CourseProgress(() => ({ ...store, removeItem: items.delete.bind(items) }));
  visit().saveAnswer('slots', 'mine', 'shown');
  expect(['mine', 'shared'].map((link) => visit().creditOf('slots', link))).toEqual(['shown', null]);
  visit().reset('slots');
  expect(visit().creditOf('slots', 'mine')).toBeNull();
});

test('progress is kept in memory if the browser blocks its storage', () => {
  const course = new CourseProgress(() => {
    throw new Error('SecurityError');
  });
  course.reach('slots', 'solved');
  expect([course.statusOf('slots'), course.isSaved]).toEqual(['solved', false]);
});

test('a draft that a full storage refuses replaces the stored one until the page is closed', () => {
  const refuse = (): never => {
    throw new Error('QuotaExceededError');
  };
  const course = new CourseProgress(() => ({ getItem: () => 'old', setItem: refuse, removeItem: refuse }));
  expect(course.draftOf('vote').source).toBe('old');
  course.saveDraft('vote', { source: '', history: null });
  expect([course.draftOf('vote').source, course.isSaved, course.hasUnsavedDrafts]).toEqual(['', false, true]);
});

test('an answer that 0.8.0 has stored opens, and a huge undo history is not stored with its code', () => {
  const items = new Map([['sextet-lab-draft:vote', '// mine']]);
  const store = { getItem: (key) => items.get(key) ?? null, setItem: items.set.bind(items) };
  const visit = () => new CourseProgress(() => ({ ...store, removeItem: items.delete.bind(items) }));
  expect(visit().draftOf('vote')).toEqual({ source: '// mine', history: null });
  visit().saveDraft('vote', { source: 'a', history: '{}' });
  expect(visit().draftOf('vote')).toEqual({ source: 'a', history: '{}' });
  visit().saveDraft('vote', { source: 'b', history: 'x'.repeat(1_000_000) });
  expect(visit().draftOf('vote')).toEqual({ source: 'b', history: null });
});
