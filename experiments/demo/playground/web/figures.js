// The pictures of a demo's steps. Each draws a demo.View at a given width, in CSS pixels.

/**
 * A picture that can be drawn at any time up to its step's moment.
 * @typedef {{show: (time: number) => void}} Picture
 */

/**
 * The room for a picture. A picture multiplies the heights that can vary by stretch.
 * @typedef {{width: number, stretch: number}} Room
 */

const MAX_STRETCH = 6;

/**
 * Creates the picture of a step, stretched until it fills a panel's height.
 * @param {SVGSVGElement} picture
 * @param {Step} step
 * @param {object} run the step's recording
 * @param {number} width
 * @param {number} height
 * @returns {Picture}
 */
function fitPicture(picture, step, run, width, height) {
  // A picture that is too tall is scaled down, and then has more room to the sides.
  createPicture(picture, step, run, { width, stretch: 1 }).show(step.at_ns);
  const excess = picture.viewBox.baseVal.height / height;
  if (excess > 1 && width >= STAGE_WIDTH) return createPicture(picture, step, run, { width: width * excess, stretch: 1 });

  let [fits, tooTall] = [1, MAX_STRETCH];
  for (let i = 0; i < 5; i++) {
    const stretch = (fits + tooTall) / 2;
    createPicture(picture, step, run, { width, stretch }).show(step.at_ns);
    if (picture.viewBox.baseVal.height <= height) fits = stretch;
    else tooTall = stretch;
  }
  return createPicture(picture, step, run, { width, stretch: fits });
}

/**
 * @param {SVGSVGElement} picture
 * @param {Step} step
 * @param {object} run
 * @param {Room} room
 * @returns {Picture}
 */
function createPicture(picture, { view, at_ns: at }, run, room) {
  const { width, stretch } = room;
  if (view.cluster) {
    const { nodes: only, notes } = view.cluster;
    return new ClusterView(picture, run, width, { only, notes, notesAt: at, since: view.from_ns || at, stretch });
  }
  if (view.logs) return new WALView(picture, run, width, view.logs, stretch);
  if (view.lanes) return { show: (time) => drawLanes(picture, view.lanes, view.from_ns, at, time, room) };
  if (view.chain) return { show: (time) => drawChains(picture, view.chain.chains, time, room) };
  if (view.links) drawLinks(picture, view.links.records, room);
  else if (view.stored) drawChains(picture, [{ origin: "", image_ns: 0, deltas_ns: Array(view.stored.deltas).fill(0), rows: view.stored.rows?.slice(0, 1).map((row) => row.split(" (txn")[0]) }], 0, room);
  else if (view.write) drawWrite(picture, view.write, room);
  else if (view.undo_log) drawUndoLog(picture, view.undo_log.records, room);
  else if (view.chart) drawFigure(picture, view.chart, room);
  else if (view.bars) drawComparison(picture, view.bars, room);
  else if (view.table) drawTable(picture, view.table, room);
  else drawPage(picture, view.page, room);
  return { show() {} };
}

/**
 * Draws labelled horizontal bars on one scale.
 * @param {SVGSVGElement} picture
 * @param {{label: string, value: number, unit: string}[]} values
 * @param {Room} room
 */
function drawComparison(picture, values, { width, stretch }) {
  const thickness = 22 * stretch;
  const pitch = thickness + 24 + 12 * stretch;
  const max = Math.max(...values.map((bar) => bar.value)) || 1;
  draw(picture, width, values.length * pitch - 12 * stretch + 2, values.flatMap(({ label, value, unit }, i) => [
    text(1, i * pitch + 17, "large", label),
    text(width - 1, i * pitch + 17, "strong end", `${formatNumber(value)} ${unit}`),
    rect(0, i * pitch + 24, width, thickness, "track", 3),
    rect(0, i * pitch + 24, (width * value) / max, thickness, "f-s0", 3),
  ]));
}

/**
 * Draws a table whose first row is the header. The first column wraps if the others need its room.
 * @param {SVGSVGElement} picture
 * @param {{cells: string[], tone: string}[]} rows
 * @param {Room} room
 */
function drawTable(picture, rows, { width, stretch }) {
  const widths = rows[0].cells.map((_, i) => 16 + Math.max(...rows.map((row) => textWidth(row.cells[i], 14, true))));
  const spare = width - widths.reduce((sum, w) => sum + w);
  if (spare < 0) widths[0] += spare;
  else widths.forEach((_, i) => (widths[i] += spare / widths.length));
  const shapes = [];
  let y = 0;
  rows.forEach(({ cells, tone }, row) => {
    const lines = wrap(cells[0], widths[0] - 12, 14);
    const padding = row ? 9 * stretch : 9;
    const height = 2 * padding + 18 * lines.length;
    if (row) shapes.push(rect(1, y + 2, width - 2, height - 4, `row-${tone}`, 4));
    let x = 8;
    cells.forEach((cell, i) => {
      const style = row ? (i === cells.length - 1 ? "strong" : "large") : "muted";
      shapes.push(...(i ? [cell] : lines).map((part, n) => text(x, y + padding + 14 + 18 * n, style, part)));
      x += widths[i];
    });
    y += height;
  });
  draw(picture, width, y, shapes);
}

/**
 * Draws client operations between two times, as far as they have come at a third.
 * @param {SVGSVGElement} picture
 * @param {{lanes: {label: string, tone: string, spans: {from_ns: number, to_ns: number}[]}[], marks_ns: ?number[], mark_label: string}} view
 * @param {number} from
 * @param {number} to
 * @param {number} time
 * @param {Room} room
 */
function drawLanes(picture, { lanes, marks_ns: marks, mark_label: markLabel }, from, to, time, { width, stretch }) {
  const compact = lanes.every((lane) => lane.label.length < 5); // labels fit beside the lanes
  const left = compact ? 32 : 2;
  const xOf = (t) => left + ((width - left - 4) * (t - from)) / (to - from);
  const thickness = clamp(200 / lanes.length, 12, 24) * Math.min(stretch, compact ? MAX_STRETCH : 3);
  const shapes = [];
  const replies = [];
  let y = 4;
  for (const { label, tone, spans } of lanes) {
    if (compact) shapes.push(text(left - 6, y + thickness / 2 + 4, "small end", label));
    for (const part of compact ? [] : wrap(label, width - 4, 14)) {
      const x = Math.max(left, Math.min(xOf(spans[0].from_ns), width - 4 - textWidth(part, 14)));
      shapes.push(text(x, (y += 20) - 6, "large", part));
    }
    for (const span of spans.filter((s) => s.from_ns <= time)) {
      const x = xOf(span.from_ns);
      const end = xOf(Math.min(span.to_ns, time));
      const inset = compact ? thickness / 3 : 0; // consecutive operations are told apart by a dot at each reply
      shapes.push(rect(x, y + inset, Math.max(3, end - x), thickness - 2 * inset, tone === "neutral" ? "applied" : tone, 3));
      if (compact && span.to_ns <= time && span.to_ns < to) replies.push(svg("circle", { cx: end, cy: y + thickness / 2, r: 5, class: "f-ink" }));
    }
    y += thickness + (compact ? 3 : 10 * stretch);
  }
  shapes.push(...(marks ?? []).filter((mark) => mark <= time).map((mark) => line(xOf(mark), 0, xOf(mark), y, "acknowledged")));
  shapes.push(...timeAxis(from, to, y + 2, xOf));
  if (marks) {
    shapes.push(...replies, ...legend(left, y + 39, [
      { label: markLabel, symbol: (x, middle) => line(x, middle - 7, x, middle + 7, "acknowledged") },
      { label: "reply", symbol: (cx, cy) => svg("circle", { cx, cy, r: 5, class: "f-ink" }) },
    ], width).shapes);
  }
  draw(picture, width, y + (marks ? 46 : 24), shapes);
}
