// Pictures of two mechanisms: a page's chains of deltas, and the back links of a log.

/** @typedef {{origin: string, image_ns: number, deltas_ns: number[], writes?: number[], rows?: string[]}} Chain */
/** @typedef {{lsn: string, previous: string, count: number, stored: boolean, fetched: boolean}} LinkedRecord */

const CHAIN = { imageWidth: 100, rowHeight: 40, gap: 8, header: 28, widestDelta: 26, maxLines: 12 };

/**
 * Draws each image of a page with the deltas that follow it, as far as they are stored at a time.
 * The layout is that of the complete chains, so that nothing moves while they grow.
 * @param {SVGSVGElement} picture
 * @param {Chain[]} chains
 * @param {number} time
 * @param {Room} room
 */
function drawChains(picture, chains, time, { width, stretch }) {
  const left = CHAIN.imageWidth + CHAIN.gap;
  const longest = Math.max(...chains.map((chain) => chain.deltas_ns.length));
  const pitch = Math.min(CHAIN.widestDelta, (width - left) / Math.max(Math.min(longest, 16), Math.ceil(longest / CHAIN.maxLines)));
  const perLine = Math.floor((width - left) / pitch + 0.001);
  const lineHeight = Math.min(CHAIN.rowHeight * stretch, 60);
  const current = chains.findLast((chain) => chain.image_ns <= time);
  const storedOf = (chain) => chain.deltas_ns.filter((at) => at <= time).length;
  const count = current ? storedOf(current) : 0;
  const shapes = [update(text(1, 17, "strong", `A read now replays ${count} ${count === 1 ? "delta" : "deltas"}`), { id: "chain-length" })];
  let y = CHAIN.header;
  for (const chain of chains) {
    const lines = Math.max(1, Math.ceil(chain.deltas_ns.length / perLine));
    const height = lineHeight * (lines > 4 ? 0.45 : lines > 1 ? 0.6 : 1);
    const group = svg("g", { class: chain === current ? "chain" : "chain superseded" },
      rect(1, y, CHAIN.imageWidth, lineHeight, "image", 5),
      text(1 + CHAIN.imageWidth / 2, y + lineHeight / 2 - 2, "strong middle", "image"),
      text(1 + CHAIN.imageWidth / 2, y + lineHeight / 2 + 13, "small middle", chain.origin));
    for (let i = 0; i < storedOf(chain); i++) {
      const [x, top] = [left + (i % perLine) * pitch, y + Math.floor(i / perLine) * height];
      group.append(line(x - (i ? 3 : CHAIN.gap - 1), top + height / 2, x, top + height / 2, "joint"));
      const box = [x, top + height * 0.15, pitch - 3, height * 0.7, "applied"];
      group.append(...(chain.writes ? writeBox(chain.writes[i], ...box) : [rect(...box, 2)]));
    }
    if (chain.image_ns <= time) shapes.push(group);
    y += Math.max(lineHeight, lines * height) + CHAIN.gap;
  }
  for (const row of current?.rows ?? []) shapes.push(text(1, (y += 20) - 6, "large", truncate(`The read finds: ${row}`, Math.floor(width / 7))));

  const states = [{ label: "delta that a read replays", tone: "applied" }];
  if (current?.writes) states[0] = count && { label: "delta, numbered among the page's writes", symbol: (x, y) => svg("g", {}, ...writeBox(current.writes[0], x - 9, y - 7, 18, 14)) };
  if (chains.length > 1) states.push({ label: "superseded by a newer image", tone: "applied faded" });
  const key = legend(2, y + 10, states.filter(Boolean), width);
  draw(picture, width, key.bottom + 5, [...shapes, ...key.shapes]);
}

/**
 * Draws an inspect.ChainView.
 * @type {(picture: SVGSVGElement, chain: {image: string, writes: number[], rows: ?string[]}, room: Room) => void}
 */
function drawStoredChain(picture, { image, writes, rows }, room) {
  drawChains(picture, [{ origin: image || "none made here", image_ns: 0, deltas_ns: writes.map(() => 0), writes, rows }], 0, room);
}

const LINKS = { left: 46, height: 36, gap: 10 };

/**
 * Draws a log from top to bottom, with an arrow from each stored record to the one before it.
 * @param {SVGSVGElement} picture
 * @param {LinkedRecord[]} records
 * @param {Room} room
 */
function drawLinks(picture, records, { width, stretch }) {
  const { left } = LINKS;
  const height = Math.min(LINKS.height * stretch, 56);
  const pitch = height + LINKS.gap;
  const shapes = records.flatMap(({ lsn, previous, count, stored, fetched }, i) => {
    const [y, middle] = [2 + i * pitch, 2 + i * pitch + height / 2];
    const dangling = i > 0 && stored && !records[i - 1].stored;
    const name = count > 1 ? `${count} records` : `LSN ${lsn}`;
    const state = !stored ? "missing" : fetched ? "from a peer" : "";
    const parts = [
      rect(left, y, width - left - 2, height, !stored ? "absent" : fetched ? "fetched" : "image", 5),
      text(left + 10, state ? middle - 2 : middle + 5, stored ? "strong" : "strong alert", name),
      text(left + 10, middle + 13, "muted small", state),
      text(width - 10, middle + 4, dangling ? "alert bold end" : "end", stored ? `back link: ${previous}` : ""),
    ];
    if (i === 0 || !stored) return parts;
    const [from, to] = [middle - height / 5, middle - pitch + height / 5];
    const arrow = svg("g", { class: dangling ? "back-link dangling" : "back-link" },
      svg("path", { d: `M${left} ${from}C2 ${from} 2 ${to} ${left - 8} ${to}` }),
      svg("path", { class: "head", d: `M${left - 1} ${to}l-9 -5v10z` }));
    return [...parts, arrow];
  });
  draw(picture, width, records.length * pitch - LINKS.gap + 4, shapes);
}
