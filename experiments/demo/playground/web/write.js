// Where a followed write is, in memory and on disk: an inspect.WriteView.

/** @typedef {{server: string, label: string, sectors?: string, boxes?: [kind: string, label: string][], note?: string, tone?: string, fetched?: string}} Place */

const BANDS = { memory: "Memory: lost in a power cut", disk: "Disk: synced data survives a power cut" };

/**
 * Draws a band for memory and one for disk, with a line for each place.
 * @param {SVGSVGElement} picture
 * @param {{client: string, memory: Place[], disk: Place[], recovers?: string}} view
 * @param {Room} room
 */
function drawWrite(picture, view, { width, stretch }) {
  const isNarrow = width < STAGE_WIDTH; // the boxes then get a line of their own
  const [left, right] = isNarrow ? [26, width - 10] : [142, width - 168];
  const height = Math.min(16 * stretch, 30);
  const shapes = [text(width - 10, 17, "bold end", view.client)];
  const middles = new Map(); // of each server's last line
  let y = isNarrow ? 22 : 1;

  for (const band of Object.keys(BANDS)) {
    const top = y;
    shapes.push(text(10, y + 16, "bold", BANDS[band]));
    if (band === "disk" && view.recovers) shapes.push(text(width - 10, (y += isNarrow ? 18 : 0) + 16, "bold end recovers", `${view.recovers} recovers`));
    y += 22;
    for (const place of view[band]) {
      const baseline = isNarrow ? (y += 13) - 3 : y + height / 2 + 4;
      const note = isNarrow ? [place.note ?? ""] : wrap(place.note ?? "", width - right - 18, 12.5);
      const style = `small bold ${place.tone === "alert" ? "alert" : `note-${place.tone}`} ${isNarrow ? "end" : ""}`;
      shapes.push(text(isNarrow ? left : 26, baseline, "small", `${place.server}: ${place.label}`), ...drawBoxes(place, band === "disk", left, y, right - left, height));
      shapes.push(...note.map((part, i) => text(isNarrow ? right : right + 10, baseline + 12 * (i - (note.length - 1) / 2), style, part)));
      if (band === "disk" && place.boxes && place.server === view.recovers) shapes.push(rect(isNarrow ? left - 3 : 20, y - 2, width - (isNarrow ? left + 4 : 26), height + 4, "recovering", 4));
      middles.set(place.server, y + height / 2);
      y += height + (isNarrow ? 2 : Math.min(4 * stretch, 9));
    }
    shapes.unshift(rect(1, top, width - 2, y - top, `band ${band}`, 8));
    y += 5;
  }

  for (const { server, fetched } of view.disk.filter((place) => place.fetched)) {
    const [from, to] = [middles.get(fetched), middles.get(server)];
    shapes.push(svg("g", { class: "back-link undo-next" }, svg("path", { d: `M23 ${from}H9V${to}H17` }), svg("path", { class: "head", d: `M24 ${to}l-9 -5v10z` })));
  }
  const key = legend(2, y + 9, [
    { label: "old page, other records", tone: "box-old" }, { label: "new page, this change", tone: "box-new" },
    { label: "WAL is synced without a gap up to here", symbol: (x, middle) => line(x, middle - 7, x, middle + 7, "synced-line") },
  ], width);
  draw(picture, width, key.bottom + 4, [...shapes, ...key.shapes]);
}

/**
 * Draws the sectors of a page, or groups of records. On a disk, a line follows the last record before any gap.
 * @type {(place: Place, isOnDisk: boolean, left: number, y: number, width: number, height: number) => SVGElement[]}
 */
function drawBoxes({ sectors = "", boxes, tone }, isOnDisk, left, y, width, height) {
  const pitch = width / Math.max(4, (boxes ?? sectors).length);
  if (!boxes) return [...sectors].map((age, i) => rect(left + i * pitch, y, pitch - 1.5, height, `box-${age === "n" ? "new" : "old"} ${tone}`, 2));

  // A label such as "gap, later" divides its box.
  const parts = boxes.flatMap(([kind, labels], i) => (!kind ? [] : labels.split(", ").map((label, j, all) => (
    { kind: all.length > 1 && label !== "gap" ? "old" : kind, label, x: left + (i + j / 2) * pitch, size: pitch / all.length }))));
  const shapes = parts.flatMap(({ kind, label, x, size }) => [
    rect(x, y, size - 4, height, `box-${kind}`, 2),
    text(x + size / 2 - 2, y + height / 2 + 4, `small middle on-${kind}`, kind === "image" && pitch < 70 ? "image" : label),
  ]);
  const end = (parts.find(({ kind }) => kind === "missing")?.x ?? left + pitch * (boxes.findLastIndex(([kind]) => kind) + 1)) - 2;
  return isOnDisk ? [...shapes, line(end, y - 2, end, y + height + 2, "synced-line")] : shapes;
}
