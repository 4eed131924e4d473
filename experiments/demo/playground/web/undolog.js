// The picture of an ARIES log: its records, their back pointers, and the crashes between them.

/** @typedef {{lsn: number, text: string, kind: string, tone: string, prev_lsn: number, undo_next: number, note: string, crash_after?: string}} UndoLogRecord */

const UNDO_LOG = { pitch: 17, maxPitch: 34, gap: 3, crashHeight: 15, maxMargin: 110 };

/**
 * Draws a log from top to bottom, with PrevLSN arrows on its left and UndoNext arrows on its right.
 * @param {SVGSVGElement} picture
 * @param {UndoLogRecord[]} records from LSN 1
 * @param {Room} room
 */
function drawUndoLog(picture, records, { width, stretch }) {
  const margin = clamp((width - 260) / 2, 30, UNDO_LOG.maxMargin);
  const [left, right] = [margin, width - margin];
  const pitch = Math.min(UNDO_LOG.pitch * stretch, UNDO_LOG.maxPitch);
  const height = pitch - UNDO_LOG.gap;

  const shapes = [];
  const middles = []; // by LSN
  let y = 2;
  for (const { lsn, text: label, kind, tone, note, crash_after: crash } of records) {
    middles[lsn] = y + height / 2;
    const baseline = middles[lsn] + 4;
    shapes.push(
      rect(left, y, right - left, height, kind === "compensation" ? "fetched" : `row-${tone}`, 3),
      text(left + 19, baseline, "bold end", String(lsn)),
      text(left + 27, baseline, "", label),
      text(right - 6, baseline, "small end", note));
    y += pitch;

    if (crash) {
      const middle = y + (UNDO_LOG.crashHeight - UNDO_LOG.gap) / 2;
      const clearance = textWidth(crash, 11, true) / 2 + 6;
      shapes.push(
        line(left, middle, width / 2 - clearance, middle, "crash"),
        text(width / 2, middle + 4, "alert bold small middle", crash),
        line(width / 2 + clearance, middle, right, middle, "crash"));
      y += UNDO_LOG.crashHeight;
    }
  }

  // A longer arrow bends further out, so that nested arrows do not touch.
  const arrow = (from, to, edge, side, style) => {
    const [start, end] = [middles[from] - 2, middles[to] + 2];
    const bend = edge + side * Math.min(margin * 1.2, 16 + (margin / 10) * (from - to));
    return svg("g", { class: style },
      svg("path", { d: `M${edge} ${start}C${bend} ${start} ${bend} ${end} ${edge + side * 6} ${end}` }),
      svg("path", { class: "head", d: `M${edge} ${end}l${side * 7} -3.5v7z` }));
  };
  for (const { lsn, prev_lsn: previous, undo_next: undoNext } of records) {
    if (previous) shapes.push(arrow(lsn, previous, left, -1, "back-link"));
    if (undoNext) shapes.push(arrow(lsn, undoNext, right, 1, "back-link undo-next"));
  }

  const sample = (style) => (x, middle) => svg("g", { class: style }, svg("path", { d: `M${x - 6} ${middle}h13` }));
  const entries = [{ label: "PrevLSN", symbol: sample("back-link") }];
  if (records.some((record) => record.undo_next)) entries.push({ label: "UndoNext", symbol: sample("back-link undo-next") });
  entries.push({ label: "committed", tone: "row-good" }, { label: "not committed", tone: "row-bad" });
  const key = legend(left, y + 12, entries, width);
  draw(picture, width, key.bottom + 5, [...shapes, ...key.shapes]);
}
