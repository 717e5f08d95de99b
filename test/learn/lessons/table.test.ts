/** Checks the ids and texts of the lessons. lessons.test.ts runs them. */
import { describe, expect, it } from 'vitest';
import { LESSONS } from '../../../src/learn/lessons/table.js';

/** A scene's text must be short enough to read from a projector while watching the diagram. */
const MAX_HEADLINE_LENGTH = 70;
const MAX_DETAIL_LENGTH = 130;

describe('lessons', () => {
  it('have unique IDs that can be used in a lab link', () => {
    const names = LESSONS.map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
    for (const name of names) expect(name).toMatch(/^[a-z]+(-[a-z]+)*$/);
  });

  it.each(LESSONS)('lesson $name has four to eight scenes with a one-sentence headline', ({ scenes }) => {
    expect(scenes.length).toBeGreaterThanOrEqual(4);
    expect(scenes.length).toBeLessThanOrEqual(8);
    for (const { leadIn, text, detail = '' } of scenes) {
      expect(leadIn?.length ?? 0, leadIn).toBeLessThanOrEqual(MAX_HEADLINE_LENGTH);
      expect(detail).not.toBe('');
      expect(text).toMatch(/^[^.]+\.$/);
      expect(text.length, text).toBeLessThanOrEqual(MAX_HEADLINE_LENGTH);
      expect(detail.length, detail).toBeLessThanOrEqual(MAX_DETAIL_LENGTH);
    }
  });

  it.each(LESSONS)('lesson $name uses every term that it defines', ({ scenes, terms }) => {
    const narration = scenes.map(({ text, detail }) => `${text} ${detail}`.toLowerCase()).join(' ');
    for (const { term } of terms) expect(narration).toContain(term.toLowerCase());
  });

  it('define the core terms of Redis Cluster', () => {
    const core = [
      'hash slot',
      'hash tag',
      'PFAIL',
      'FAIL',
      'quorum',
      'config epoch',
      'split brain',
      'replica migration',
    ];
    expect(LESSONS.flatMap(({ terms }) => terms.map(({ term }) => term))).toEqual(expect.arrayContaining(core));
  });
});
