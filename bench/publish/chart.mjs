/**
 * Draws the chart of docs/reference/PERFORMANCE.md from that page's table of application workloads, so that the two
 * agree.
 */

export const CHART = 'docs/performance.svg';

const [WIDTH, PLOT_LEFT, PLOT_RIGHT, PLOT_TOP, ROW_HEIGHT] = [720, 290, 690, 60, 24];
const TICKS = [0.125, 0.25, 0.5, 0.75, 1, 1.5, 2, 3, 4, 8];
const COLOR = '#0b62c4';

const escaped = (text) => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
const label = (x, y, anchor, text, weight = 'normal') =>
  `<text x="${x}" y="${y + 4}" text-anchor="${anchor}" font-weight="${weight}">${escaped(text)}</text>`;
const line = (x1, y1, x2, y2, color) => `<path d="M${x1} ${y1}L${x2} ${y2}" stroke="${color}"/>`;
const warmMark = (x, y) => `<circle cx="${x}" cy="${y}" r="4" fill="${COLOR}"/>`;
const firstMark = (x, y) => `<circle cx="${x}" cy="${y}" r="6" fill="#fff" stroke="${COLOR}"/>`;

/**
 * The axis is logarithmic, so that half and twice the throughput are equally far from 1.
 * @param {string[][]} table the header, and then a title, the warm ratio and the first round's ratio in each row
 * @returns {string} an SVG document with the rows down to the mean
 */
export function drawChart(table) {
  const shown = table.slice(1, table.findIndex(([title]) => title === 'Geometric mean') + 1);
  const rows = shown.map(([title, ...cells]) => {
    const [warm, first] = cells.map((cell) => Number(cell.replaceAll('*', '')));
    return { title, warm, first };
  });
  const ratios = [1, ...rows.flatMap(({ warm, first }) => [warm, first])];
  const [lowest, highest] = [Math.min(...ratios) / 1.1, Math.max(...ratios) * 1.1];
  const xOf = (ratio) =>
    Math.round(PLOT_LEFT + ((PLOT_RIGHT - PLOT_LEFT) * Math.log(ratio / lowest)) / Math.log(highest / lowest));
  const bottom = PLOT_TOP + rows.length * ROW_HEIGHT;
  const height = bottom + 30;

  const grid = TICKS.filter((tick) => tick >= lowest && tick <= highest).flatMap((tick) => [
    line(xOf(tick), PLOT_TOP, xOf(tick), bottom, tick === 1 ? '#222' : '#ddd'),
    label(xOf(tick), bottom + 12, 'middle', String(tick)),
  ]);
  const marks = rows.flatMap(({ title, warm, first }, i) => {
    const y = PLOT_TOP + (i + 0.5) * ROW_HEIGHT;
    return [
      label(PLOT_LEFT - 12, y, 'end', title, i === rows.length - 1 ? 'bold' : 'normal'),
      line(PLOT_LEFT, y, PLOT_RIGHT, y, '#eee'),
      line(xOf(first), y, xOf(warm), y, COLOR),
      firstMark(xOf(first), y),
      warmMark(xOf(warm), y),
    ];
  });
  const title = 'Throughput, sextet / Valkey 9.1 (higher is better)';
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" width="${WIDTH}" height="${height}"`,
    '  font-family="sans-serif" font-size="13" fill="#222">',
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" fill="#fff"/>', // keeps the text readable on a dark page
    label(PLOT_LEFT, 18, 'start', title, 'bold'),
    warmMark(PLOT_LEFT + 6, 42),
    label(PLOT_LEFT + 18, 42, 'start', 'warm'),
    firstMark(PLOT_LEFT + 86, 42),
    label(PLOT_LEFT + 98, 42, 'start', 'first round'),
    ...grid,
    ...marks,
    '</svg>\n',
  ].join('\n');
}
