// One database page in the buffer pool, in the WAL and on disk: a demo.PageView or an inspect.PageView.

/** @typedef {{lsn: string, state: string, sectors: ?string[], writes?: number[], check?: string, rows?: string[]}} PageCopy */
/** @typedef {{lsn: string, label: string, bytes: number, image: boolean, redo?: string, write?: number, change?: string}} PageRecord */

const SECTOR_STATES = [{ label: "new", tone: "good" }, { label: "stale", tone: "bad" }, { label: "unchanged", tone: "neutral" }];
const PLACE = { padding: 9, header: 26, gap: 8, record: 19, sector: 30, caption: 22, records: 4 };

/**
 * Draws a box in the colour of a write, with its number. Neighbouring numbers get distant hues.
 * @type {(write: number, x: number, y: number, width: number, height: number, style?: string) => SVGElement[]}
 */
function writeBox(write, x, y, width, height, style = "") {
  if (!write) return [rect(x, y, width, height, `${style} neutral`, 2)];
  const box = update(rect(x, y, width, height, style, 2), { style: `fill: ${write > 0 ? `hsl(${(write * 137.5) % 360} 65% 75%)` : "white"}` });
  const label = write > 0 ? String(write) : "?";
  return textWidth(label, 11) > width ? [box] : [box, text(x + width / 2, y + height / 2 + 4, "on-write small middle", label)];
}

/**
 * Draws the places from top to bottom, and highlights those that the step is about.
 * An empty place keeps its height, so that nothing moves between steps.
 * @param {SVGSVGElement} picture
 * @param {{focus: string, pool: PageCopy, records: PageRecord[], omitted?: number, buffer?: PageCopy, file?: PageCopy}} view
 * @param {Room} room
 */
function drawPage(picture, { focus, pool, records, omitted, buffer, file }, { width, stretch }) {
  const shapes = [];
  let y = 2;
  const addPlace = (name, title, note, [content, height]) => {
    const frame = rect(1, 0, width - 2, PLACE.header + height, "", 8);
    const heading = [text(PLACE.padding, 18, "strong", title), text(width - PLACE.padding, 18, /✗|torn|lost/.test(note) ? "alert bold end" : "muted end", note)];
    shapes.push(svg("g", { class: focus.includes(name) ? "place focus" : "place", "data-place": name, transform: `translate(0 ${y})` }, frame, ...heading, ...content));
    y += PLACE.header + height + PLACE.gap;
  };
  const addCopy = (name, title, copy) =>
    copy && addPlace(name, title, [copy.state, copy.check].filter(Boolean).join(", "), drawSectors(copy, width, PLACE.sector * stretch));

  const changes = records.filter((record) => record.lsn).length;
  const listed = omitted ? `${changes} of this page's ${changes + omitted} records` : "this page's records";
  addCopy("pool", "Buffer pool", pool);
  addPlace("wal", "WAL", changes ? listed : "no change since the checkpoint", drawRecords(records, width));
  addCopy("buffer", width < STAGE_WIDTH ? "Double-write" : "Double-write buffer", buffer);
  addCopy("file", "Data file", file);

  const key = legend(2, y + 10, listSectorStates([pool, buffer, file].filter((copy) => copy?.sectors)), width);
  draw(picture, width, key.bottom + 5, [...shapes, ...key.shapes]);
}

/**
 * @param {PageCopy[]} copies
 * @returns {object[]} the legend's entries for their sectors
 */
function listSectorStates(copies) {
  const tones = copies.flatMap((copy) => copy.sectors);
  const writes = copies.flatMap((copy) => copy.writes ?? []);
  if (!writes.length) return SECTOR_STATES.filter(({ tone }) => tones.includes(tone));

  const sample = (write, label) => ({ label, symbol: (x, y) => svg("g", {}, ...writeBox(write, x - 9, y - 7, 16, 14)) });
  const newest = Math.max(...writes);
  return [
    newest > 0 && sample(newest, `sector as of the page's write ${newest}`),
    writes.includes(0) && { label: "no logged write", tone: "neutral" },
    writes.includes(-1) && sample(-1, "damaged"),
    tones.includes("bad") && { label: "does not fit the page LSN", tone: "neutral foreign" },
  ].filter(Boolean);
}

/**
 * @param {PageCopy} copy
 * @param {number} width
 * @param {number} height of a sector
 * @returns {[SVGElement[], number]} the shapes and their height
 */
function drawSectors({ lsn, sectors, writes, rows }, width, height) {
  if (!sectors) return [[], height + PLACE.caption];
  const pitch = (width - 2 * PLACE.padding + 2) / sectors.length;
  const shapes = sectors.flatMap((tone, i) => {
    const x = PLACE.padding + i * pitch;
    if (writes) return writeBox(writes[i], x, PLACE.header, pitch - 2, height, tone === "bad" ? "sector foreign" : "sector");
    const box = withTooltip(rect(x, PLACE.header, pitch - 2, height, tone, 2), `Sector ${i}: ${SECTOR_STATES.find((state) => state.tone === tone).label}`);
    return tone === "bad" ? [box, text(x + pitch / 2 - 1, PLACE.header + height / 2 + 5, "alert strong middle", "×")] : [box];
  });

  // The rows follow the page LSN, or get lines of their own in a narrow picture.
  const caption = `↑ page LSN ${lsn}`;
  const lines = [{ x: PLACE.padding + 24 + textWidth(caption, 12), rows: [] }];
  for (const row of rows ?? []) {
    const { x, rows: placed } = lines.at(-1);
    if (x + textWidth([...placed, row].join("  ·  "), 12, true) > width - PLACE.padding) lines.push({ x: PLACE.padding + 4, rows: [] });
    lines.at(-1).rows.push(truncate(row, Math.floor(width / 7)));
  }
  const baseline = PLACE.header + height + 15;
  const sentences = lines.map(({ x, rows: placed }, i) => text(x, baseline + 15 * i, "bold rows", placed.join("\u00a0 · \u00a0")));
  return [[...shapes, text(PLACE.padding + 4, baseline, "", caption), ...sentences], height + PLACE.caption + 15 * (lines.length - 1)];
}

/**
 * Draws a line for each record, with its change or else a bar for its size, and a rule for each checkpoint.
 * @param {PageRecord[]} records
 * @param {number} width
 * @returns {[SVGElement[], number]} the shapes and their height
 */
function drawRecords(records, width) {
  const left = PLACE.padding + 8 + Math.max(0, ...records.map((record) => textWidth(record.lsn, 12)));
  const room = width - left - PLACE.padding - textWidth("8888 bytes, image  replayed", 12, true);
  const scale = Math.max(4096, ...records.map((record) => record.bytes));
  const shapes = records.flatMap(({ lsn, label, bytes, image, redo, write, change }, i) => {
    const y = PLACE.header + i * PLACE.record;
    if (!lsn) return [text(PLACE.padding, y + 12, "muted", label), line(PLACE.padding + textWidth(label, 12) + 6, y + 8, width - PLACE.padding, y + 8, "acknowledged")];

    const size = `${bytes} bytes${image ? ", image" : ""}`;
    const length = write ? 28 : Math.max(3, (room * bytes) / scale);
    const box = write ? writeBox(write, left, y + 1, length, 15) : [withTooltip(rect(left, y + 1, length, 14, "applied"), label)];
    const roomy = `${change}, ${bytes} bytes${image ? " with a full-page image" : ""}`;
    const fits = (content) => left + length + 12 + textWidth(`${content} ${redo ?? ""}`, 12, true) < width - PLACE.padding;
    const description = write ? [roomy, `${change}${image ? ", image" : ""}`].find(fits) ?? size : size;
    return [
      text(PLACE.padding, y + 12, "", lsn), ...box, text(left + length + 6, y + 12, "muted", description),
      text(width - PLACE.padding, y + 12, ["skipped", "lost"].includes(redo) ? "bold alert end" : "bold end", redo ?? ""),
    ];
  });
  const lines = records.some((record) => record.write) ? PLACE.records + 1 : PLACE.records;
  return [shapes, Math.max(lines, records.length) * PLACE.record + 5];
}
