// One database page in the buffer pool, in the WAL and in its data file: a demo.PageView.

/** @typedef {{lsn: string, state: string, sectors: ?string[]}} PageCopy */
/** @typedef {{lsn: string, label: string, bytes: number, image: boolean, redo?: string}} PageRecord */

const SECTOR_STATES = [{ label: "new", tone: "good" }, { label: "stale", tone: "bad" }, { label: "unchanged", tone: "neutral" }];
const PLACE = { padding: 9, header: 26, gap: 8, record: 19, sector: 30, caption: 22, records: 4 };

/**
 * Draws the three places from top to bottom, and highlights those that the step is about.
 * An empty place keeps its height, so that nothing moves between steps.
 * @param {SVGSVGElement} picture
 * @param {{focus: string, pool: PageCopy, records: PageRecord[], omitted?: number, file: PageCopy}} view
 * @param {Room} room
 */
function drawPage(picture, { focus, pool, records, omitted, file }, { width, stretch }) {
  const sectorHeight = PLACE.sector * stretch;
  const shapes = [];
  let y = 2;
  const addPlace = (name, title, note, [content, height]) => {
    const frame = rect(1, 0, width - 2, PLACE.header + height, "", 8);
    const heading = [text(PLACE.padding, 18, "strong", title), text(width - PLACE.padding, 18, "muted end", note)];
    shapes.push(svg("g", { class: focus.includes(name) ? "place focus" : "place", transform: `translate(0 ${y})` }, frame, ...heading, ...content));
    y += PLACE.header + height + PLACE.gap;
  };
  addPlace("pool", "Buffer pool", pool.state, drawSectors(pool, width, sectorHeight));
  const listed = omitted ? `${records.length} of this page's ${records.length + omitted} records` : "this page's records";
  addPlace("wal", "WAL", records.length ? listed : "no change since the checkpoint", drawRecords(records, width));
  addPlace("file", "Data file", file.state, drawSectors(file, width, sectorHeight));
  const key = legend(2, y + 10, SECTOR_STATES, width);
  draw(picture, width, key.bottom + 5, [...shapes, ...key.shapes]);
}

/**
 * @param {PageCopy} copy
 * @param {number} width
 * @param {number} height of a sector
 * @returns {[SVGElement[], number]} the shapes and their height
 */
function drawSectors({ lsn, sectors }, width, height) {
  if (!sectors) return [[], height + PLACE.caption];
  const pitch = (width - 2 * PLACE.padding + 2) / sectors.length;
  const shapes = sectors.flatMap((tone, i) => {
    const x = PLACE.padding + i * pitch;
    const box = withTooltip(rect(x, PLACE.header, pitch - 2, height, tone, 2), `Sector ${i}: ${SECTOR_STATES.find((state) => state.tone === tone).label}`);
    return tone === "bad" ? [box, text(x + pitch / 2 - 1, PLACE.header + height / 2 + 5, "alert strong middle", "×")] : [box];
  });
  return [[...shapes, text(PLACE.padding + 4, PLACE.header + height + 15, "", `↑ page LSN ${lsn}`)], height + PLACE.caption];
}

/**
 * Draws a line for each record, with a bar for its size.
 * @param {PageRecord[]} records
 * @param {number} width
 * @returns {[SVGElement[], number]} the shapes and their height
 */
function drawRecords(records, width) {
  const labels = records.map(({ bytes, image }) => `${bytes} bytes${image ? ", image" : ""}`);
  const left = PLACE.padding + 8 + Math.max(0, ...records.map((record) => textWidth(record.lsn, 12)));
  const room = width - left - PLACE.padding - textWidth("8888 bytes, image  replayed", 12, true);
  const scale = Math.max(4096, ...records.map((record) => record.bytes));
  const shapes = records.flatMap(({ lsn, label, bytes, redo }, i) => {
    const y = PLACE.header + i * PLACE.record;
    const length = Math.max(3, (room * bytes) / scale);
    return [
      text(PLACE.padding, y + 12, "", lsn), withTooltip(rect(left, y + 1, length, 14, "applied"), label), text(left + length + 6, y + 12, "muted", labels[i]),
      text(width - PLACE.padding, y + 12, ["skipped", "lost"].includes(redo) ? "bold alert end" : "bold end", redo ?? ""),
    ];
  });
  return [shapes, Math.max(PLACE.records, records.length) * PLACE.record + 5];
}
