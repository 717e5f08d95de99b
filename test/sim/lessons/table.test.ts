/** Checks the ids and texts of the lessons. lessons.test.ts runs them. */
import { describe, expect, it } from 'vitest';
import { LESSONS } from '../../../src/sim/lessons/table.js';

/** A scene's text must be short enough to read from a projector while watching the diagram. */
const MAX_TEXT_LENGTH = 130;
const SENTENCE_END = /[.?](?= |$)/g;
const MAX_SENTENCES = 3;

describe('lessons', () => {
  it('have unique IDs that can be used in a lab link', () => {
    const names = LESSONS.map(({ name }) => name);
    expect(new Set(names).size).toBe(names.length);
    for (const name of names) expect(name).toMatch(/^[a-z]+(-[a-z]+)*$/);
  });

  it.each(LESSONS)('lesson $name has four to eight scenes of at most three short sentences', ({ scenes, question }) => {
    expect(scenes.length).toBeGreaterThanOrEqual(4);
    expect(scenes.length).toBeLessThanOrEqual(8);
    for (const { text } of scenes) {
      expect(text.length, text).toBeLessThanOrEqual(MAX_TEXT_LENGTH);
      expect(text.match(SENTENCE_END)?.length, text).toBeLessThanOrEqual(MAX_SENTENCES);
    }
    expect(question.text).toMatch(/[?.]$/);
  });
});
