/** Expressions that measure the diagram in the page. */

/** Returns the texts of the nodes, clients and labels that cover each other. */
export const OVERLAPS = `(() => {
  const all = [...document.querySelectorAll('.overlay > *')];
  const overlap = (...pair) => {
    const [a, b] = pair.map((element) => element.getBoundingClientRect());
    return a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1;
  };
  return all.filter((a) => all.some((b) => a !== b && overlap(a, b))).map((element) => element.textContent);
})()`;

/** Returns the texts of the nodes, clients and labels that are too small for them. */
export const CLIPPED = `[...document.querySelectorAll('.overlay > *')]
  .filter((box) => box.scrollHeight > box.clientHeight + 1 || box.scrollWidth > box.clientWidth + 1)
  .map((box) => box.textContent)`;

/** Returns the texts of the badges that touch neither their node nor an earlier badge of that node. */
export const FLOATING = `[...document.querySelectorAll('.badge[data-node]')].filter((badge) => {
  const parts = [...badge.parentElement.children].filter((part) => part.dataset.node === badge.dataset.node);
  return !parts.slice(0, parts.indexOf(badge)).some((part) => {
    const [a, b] = [badge, part].map((element) => element.getBoundingClientRect());
    return a.left < b.right + 2 && b.left < a.right + 2 && a.top < b.bottom + 2 && b.top < a.bottom + 2;
  });
}).map((badge) => badge.textContent)`;

/** Returns the width and height of the diagram, or false until every diagram has been laid out for its size. */
export const STAGE_SIZE = `(() => {
  const all = [...document.querySelectorAll('.stage canvas')].filter((canvas) => canvas.clientWidth > 0);
  const fits = (one) => Math.abs(one.width - one.clientWidth) <= 1 && Math.abs(one.height - one.clientHeight) <= 1;
  return all.every(fits) && [all[0].width, all[0].height];
})()`;
