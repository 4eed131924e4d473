// The state panel: the writer's LSNs, the newest WAL records on each node, and the design's gauges.

const WAL = { records: 48, right: 74, pitchY: 26 };
const RECORD_STATES = {
  synced: { label: "synced", tone: "good" },
  applied: { label: "applied", tone: "applied" },
  pending: { label: "not here yet", tone: "pending" },
  missing: { label: "durable, but missing here", tone: "bad" },
  discarded: { label: "lost in a crash", tone: "neutral" },
};
/** @type {(style: string) => (x: number, y: number) => SVGElement} */
const dot = (style) => (cx, cy) => svg("circle", { cx, cy, r: 3.2, class: style });
/** @type {(left: number, right: number, y: number) => SVGElement} */
const bracket = (left, right, y) => svg("path", { class: "flush", d: `M${left} ${y - 2}v4H${right}v-4` });
const WAL_SYMBOLS = {
  change: { label: "page change", symbol: (x, y) => rect(x - 1, y - 3, 2, 6, "muted", 0) },
  image: { label: "with a full-page image", symbol: (x, y) => rect(x - 3, y - 7, 6, 14, "page-image") },
  commit: { label: "commit", symbol: dot("commit") },
  checkpoint: { label: "checkpoint begins", symbol: (x, y) => svg("path", { class: "checkpoint", d: `M${x - 5} ${y - 4}h10l-5 8z` }) },
  flush: { label: "one flush, with its number of commits", symbol: (x, y) => bracket(x - 6, x + 6, y) },
  view: { label: "read view", symbol: (x, y) => svg("path", { class: "read-view", d: `M${x - 6} ${y - 8}h6v16h-6` }) },
  unseen: { label: "acknowledged, but beyond the read view", symbol: dot("unseen") },
};

class WALView {
  /**
   * @param {SVGSVGElement} picture
   * @param {object} run
   * @param {number} width
   * @param {string[]} [only] the nodes to draw; this also leaves out the gauges, flushes, read views and the acknowledged LSN
   * @param {number} [stretch] multiplies the height of a log
   */
  constructor(picture, run, width, only, stretch = 1) {
    Object.assign(this, { picture, run, width, only, pitchY: WAL.pitchY * stretch });
    this.nodes = run.nodes.filter((node) => (node.log.length || node.applied.length) && (only?.includes(node.name) ?? true));
    this.left = 10 + Math.max(0, ...this.nodes.map((node) => textWidth(node.name, 12)));
    this.pitch = (width - this.left - WAL.right) / WAL.records;
  }

  show(time) {
    this.shapes = [];
    this.y = 0;
    this.used = new Set(); // the legend's entries
    if (this.run.records.length) this.drawLogs(time);
    else this.drawValue("Commits acknowledged to clients", countUntil(this.run.commits, time));
    for (const { node, name, values } of this.only ? [] : this.run.gauges) {
      if (name === MEMBER_GAUGE || name === STALE_GAUGE) continue; // the cluster diagram shows these
      this.drawValue(node ? `${node}: ${name}` : name, countUntil(values, time) ? valueAt(values, time) : "–");
    }
    // The whole panel never shrinks, so that it stays in place during playback.
    this.height = Math.max(this.y + 8, this.only ? 0 : this.height ?? 0);
    draw(this.picture, this.width, this.height, this.shapes);
  }

  drawValue(label, value) {
    this.y += 8;
    for (const part of wrap(label, this.width - 60, 12)) this.shapes.push(text(0, (this.y += 16), "", part));
    this.shapes.push(text(this.width, this.y, "strong end", value), line(0, this.y + 7, this.width, this.y + 7, "rule"));
  }

  drawLogs(time) {
    const { records, durable, acknowledged } = this.run;
    const written = countUntil(records, time);
    const first = Math.max(0, written - WAL.records);
    const top = 54;
    const sentences = this.only ? [] : ["LSN: log sequence number, a position in the WAL."];
    this.y = top;
    if (!this.only) this.drawRecords(first, written, time);
    for (const node of this.nodes) {
      const isReplica = countUntil(node.applied, time) && !valueAt(node.writer, time); // roles change in a failover
      if (node.log.length || isReplica) this.drawLog(node, first, this.recordStates(node, time), !valueAt(node.up, time));
      if (isReplica && !this.only) sentences.push(this.drawReadView(node, first, time));
    }
    this.drawCommitTargets(first, written, top);
    const positions = [
      ["Acknowledged LSN", "acknowledged", valueAt(acknowledged, time)],
      ["Durable LSN", "durable", valueAt(durable, time)],
      ["Written LSN", "written", written],
    ].slice(this.only ? 1 : 0);
    positions.forEach(([label, style, count], i) => {
      const x = 2 + Math.min(150, (this.width + 40) / positions.length) * i - (i === 2 ? 30 : 0);
      const lsn = text(x + 9, 36, "strong", records[count - 1]?.lsn ?? "–");
      this.shapes.push(line(x, 7, x, 39, style), text(x + 9, 18, "muted", label), update(lsn, { "data-lsn": style }));
    });
    for (const [, style, count] of positions.toReversed()) {
      const x = this.left + (count - first) * this.pitch - 1;
      if (count >= first) this.shapes.push(line(x, top - 5, x, this.y, style));
    }
    const key = legend(0, this.y + 18, Object.values({ ...WAL_SYMBOLS, ...RECORD_STATES }).filter((state) => this.used.has(state)), this.width);
    this.shapes.push(...key.shapes);
    this.y = key.bottom;
    for (const part of sentences.flatMap((sentence) => wrap(sentence, this.width, 12))) this.shapes.push(text(0, (this.y += 18), "", part));
  }

  /**
   * Lets a click on the column of a commit follow it.
   * @type {(first: number, written: number, top: number) => void}
   */
  drawCommitTargets(first, written, top) {
    const column = (i) => rect(this.left + (i - first - 0.14) * this.pitch - 1, top, this.pitch + 2, this.y - top, "target editing", 3);
    for (let i = first; i < written && this.picture.id === "wal"; i++) {
      const { at, commit, acknowledged } = this.run.records[i];
      if (commit && acknowledged) this.shapes.push(withTooltip(update(column(i), { "data-commit": at }), "Follow this commit"));
    }
  }

  /**
   * @param {{label: string, symbol: (x: number, y: number) => SVGElement}} kind one of WAL_SYMBOLS
   * @param {number} column a half lies between two records
   * @param {number} y
   */
  drawSymbol(kind, column, y) {
    if (column < -0.5) return;
    this.used.add(kind);
    this.shapes.push(withTooltip(kind.symbol(this.left + (column + 0.36) * this.pitch, y), kind.label));
  }

  /**
   * Draws the kind of each record, and a bracket for each advance of the durable LSN.
   * @type {(first: number, written: number, time: number) => void}
   */
  drawRecords(first, written, time) {
    const { records, durable, checkpoints } = this.run;
    records.slice(first, written).forEach(({ commit, image }, i) => this.drawSymbol(WAL_SYMBOLS[commit ? "commit" : image ? "image" : "change"], i, this.y + 10));
    for (const { at, value } of checkpoints) if (at <= time) this.drawSymbol(WAL_SYMBOLS.checkpoint, value - first - 0.5, this.y - 1);

    for (let i = countUntil(durable, time) - 1; durable[i]?.value > first; i--) {
      let [from, to] = [durable[i - 1]?.value ?? 0, durable[i].value];
      while (from < to && records[from].discarded <= durable[i].at) from++; // no flush covers what a crash has lost
      if (to <= from) continue; // a failover has lost WAL
      const commits = records.slice(from, to).filter((record) => record.commit && record.discarded > durable[i].at).length;
      const [left, right] = [Math.max(from, first), to - 0.28].map((count) => this.left + (count - first) * this.pitch);
      const flush = svg("g", { "data-commits": commits }, bracket(left, right, this.y + 21), text((left + right) / 2, this.y + 35, "small middle", commits || ""));
      this.used.add(WAL_SYMBOLS.flush);
      this.shapes.push(withTooltip(flush, `Durable at ${formatTime(durable[i].at)}`));
    }
    this.y += 42;
  }

  /**
   * Marks a replica's read view in the log that was just drawn, and returns a sentence about it.
   * @type {(node: object, first: number, time: number) => string}
   */
  drawReadView({ name, applied, up }, first, time) {
    const view = applied[countUntil(applied, time) - 1];
    if (view.at < up[countUntil(up, time) - 1].at) return `${name} has had no read view since it stopped.`;

    const { records } = this.run;
    const y = this.y - this.pitchY / 2 - 3.5;
    const unseen = [];
    this.drawSymbol(WAL_SYMBOLS.view, view.value - first - 0.5, y);
    for (let i = view.value; records[i]?.at <= time; i++) {
      if (!(records[i].acknowledged <= time && time < records[i].discarded)) continue;
      unseen.push(records[i].lsn);
      this.drawSymbol(WAL_SYMBOLS.unseen, i - first, y);
    }
    const listed = unseen.length > 3 ? `${unseen.length}, from ${unseen[0]} to ${unseen.at(-1)}` : unseen.join(", ") || "none";
    return `${name} reads as of LSN ${records[view.value - 1]?.lsn ?? "0/0"}. Acknowledged commits beyond that: ${listed}.`;
  }

  // recordStates returns a node's state for each record written so far.
  recordStates(node, time) {
    const { records } = this.run;
    const durable = valueAt(this.run.durable, time);
    const applied = valueAt(node.applied, time);
    const synced = new Set(node.log.filter((copy) => copy.synced <= time && time < copy.lost).map((copy) => copy.record));
    return records.slice(0, countUntil(records, time)).map((record, i) => {
      if (record.discarded <= time) return RECORD_STATES.discarded;
      if (synced.has(i)) return RECORD_STATES.synced;
      if (i < applied) return RECORD_STATES.applied;
      return i < durable ? RECORD_STATES.missing : RECORD_STATES.pending;
    });
  }

  drawLog(node, first, states, down) {
    const baseline = this.y + this.pitchY / 2 + 1;
    const row = svg("g", { "data-log": node.name }, text(this.left - 8, baseline, "end", node.name));
    states.slice(first).forEach((state, i) => {
      const { label, tone } = state;
      this.used.add(state);
      const box = rect(this.left + i * this.pitch, this.y, this.pitch * 0.72, this.pitchY - 7, tone);
      row.append(withTooltip(box, `LSN ${this.run.records[first + i].lsn}: ${label}`));
    });
    const missing = states.filter((state) => state === RECORD_STATES.missing).length;
    const notes = [down && "× down", missing && `${missing} ${node.log.length ? "missing" : "behind"}`].filter(Boolean);
    row.append(...notes.map((note, i) => text(this.width, baseline + 11 * (i - (notes.length - 1) / 2), "alert small end", note)));
    this.shapes.push(row);
    this.y += this.pitchY;
  }
}
