// The timeline of a run, and a demo's figure.

function bars(values, max, x, y, width, height, tone = "f-s0") {
  const pitch = width / values.length;
  return values.flatMap((value, i) => {
    if (!value) return [];
    const size = Math.max(1.5, (height * value) / max);
    return withTooltip(rect(x + i * pitch, y + height - size, pitch * 0.8, size, tone), formatNumber(value));
  });
}

// timeAxis labels round times. xOf converts a time to a position.
function timeAxis(from, to, y, xOf) {
  const ticks = clamp((xOf(to) - xOf(from)) / 72, 3, 8);
  const magnitude = 10 ** Math.floor(Math.log10((to - from) / ticks));
  const step = magnitude * [1, 2, 5, 10].find((factor) => (to - from) / (factor * magnitude) <= ticks);
  const shapes = [line(xOf(from), y, xOf(to), y, "rule")];
  for (let time = Math.ceil(from / step) * step; time <= to; time += step) {
    const label = `${time / MILLISECOND} ms`;
    const half = textWidth(label, 11) / 2;
    shapes.push(line(xOf(time), y, xOf(time), y + 4, "rule"), text(clamp(xOf(time), half, xOf(to) - half), y + 16, "muted small middle", label));
  }
  return shapes;
}

const TIMELINE = { left: 92, columnWidth: 8, markerPitch: 19, markerHeight: 24, barHeight: 28, rowHeight: 18, faultRows: 3 };

// TimelineView shows statements, commits, reads and faults over a span of the run, and seeks on a click or drag.
class TimelineView {
  constructor(picture, run, width, [from, to], story, seek) {
    const { left } = TIMELINE;
    const plot = width - left - 2;
    Object.assign(this, { picture, run, width, plot, from, to, shapes: [], y: 0 });
    this.xOf = (time) => left + (plot * (clamp(time, from, to) - from)) / (to - from);

    if (story.lines.length) this.drawMarkers(story);
    const top = this.y;
    this.drawCommits();
    this.drawReads();
    this.drawFaults();
    this.cursor = line(0, top, 0, this.y + 4, "cursor");
    draw(picture, width, this.y + 20, [...this.shapes, ...timeAxis(from, to, this.y, this.xOf), this.cursor]);

    picture.setAttribute("aria-valuemax", run.end);
    picture.onpointerdown = picture.onpointermove = (event) => {
      if (event.buttons !== 1 || event.target.closest(".marker")) return;
      const { x } = new DOMPoint(event.clientX, event.clientY).matrixTransform(picture.getScreenCTM().inverse());
      seek(from + (to - from) * clamp((x - left) / plot, 0, 1));
    };
  }

  /** @type {(label: string, baseline: number) => void} */
  drawLabel(label, baseline) {
    this.shapes.push(text(TIMELINE.left - 8, this.y + baseline, "muted end", label));
  }

  /** @param {Story} story gets a marker for each line. Crowded markers move aside, and point at their moments. */
  drawMarkers(story) {
    const { left, markerPitch, markerHeight } = TIMELINE;
    const { lines } = story;
    const pitch = Math.min(markerPitch, this.plot / lines.length);
    let x = left - pitch / 2;
    lines.forEach((statement, i) => {
      const moment = this.xOf(statement.at);
      const isInSpan = this.from <= statement.at && statement.at <= this.to;
      x = clamp(moment, x + pitch, left + this.plot - (lines.length - i - 0.5) * pitch);

      const marker = svg("g", { class: "marker", role: "button", "data-kind": statement.kind }, svg("circle", { cx: x, cy: 9, r: 0.38 * pitch }));
      if (isInSpan) marker.prepend(line(x, 14, moment, markerHeight));
      marker.classList.toggle("outside", !isInSpan);
      marker.classList.toggle("failure", isBadNews(statement));
      marker.classList.toggle("open", statement === (story.opened ?? story.headline));
      marker.onclick = () => story.open(statement);
      this.shapes.push(withTooltip(marker, `${formatTime(statement.at)}: ${statement.text.split("\n")[0]}`));
    });
    this.drawLabel("Statements", 13);
    this.y += markerHeight;
  }

  drawCommits() {
    const { left, columnWidth, barHeight } = TIMELINE;
    const { from, to } = this;
    const counts = Array(Math.floor(this.plot / columnWidth)).fill(0);
    for (const { at } of this.run.commits) if (from <= at && at < to) counts[Math.floor((counts.length * (at - from)) / (to - from))]++;

    this.total = update(text(left - 8, this.y + 28, "bold end", ""), { id: "commits" });
    this.shapes.push(this.total, ...bars(counts, Math.max(...counts), left, this.y, this.plot, barHeight));
    this.drawLabel("Commits", 13);
    this.y += barHeight + 4;
  }

  /** Draws the reads of the run's chart, unless its columns are too coarse for the span. */
  drawReads() {
    const { series, interval_ns: interval } = this.run.chart ?? {};
    const reads = series?.find(({ label }) => label.endsWith("reads"));
    if (!reads || this.to - this.from < 8 * interval) return;

    const max = Math.max(...reads.counts);
    reads.counts.forEach((count, i) => {
      const [left, right] = [this.xOf(i * interval), this.xOf((i + 1) * interval)];
      if (left < right) this.shapes.push(...bars([count], max, left, this.y, right - left, TIMELINE.rowHeight - 4, "f-muted"));
    });
    this.drawLabel(capitalize(reads.label), 12);
    this.y += TIMELINE.rowHeight;
  }

  /** Puts each fault in the first row with room for it and its label. Those left over share a last row, without labels. */
  drawFaults() {
    const { rowHeight, faultRows } = TIMELINE;
    const { run, width } = this;
    const finalCut = { at: run.workloadEnd, until: run.workloadEnd, action: "final power cut" };
    const visible = [...run.faults, ...run.actions, finalCut].filter((fault) => fault.at < this.to && this.from <= fault.until);
    const rowEnds = [];
    let leftOver = 0;
    for (const faults of Map.groupBy(visible, faultGroup).values()) {
      const [{ at, until, action }] = faults;
      const label = truncate(faults.length > 1 ? `${action} and ${faults.length - 1} more` : action, Math.floor(this.plot / 6));
      const labelWidth = textWidth(label, 11);
      const x = this.xOf(at);
      const fits = x + labelWidth + 6 < this.xOf(until);
      const labelX = at === until && x + labelWidth + 8 > width ? Math.max(0, x - labelWidth - 4) : Math.min((fits ? x : this.xOf(until)) + 6, width - labelWidth - 2);

      let row = rowEnds.findIndex((rowEnd) => rowEnd < Math.min(x, labelX));
      if (row < 0) row = rowEnds.length;
      const y = this.y + row * rowHeight;
      const span = svg("g", {}, rect(x, y, Math.max(2, this.xOf(until) - x), rowHeight - 3, "bad"));
      if (row < faultRows) {
        rowEnds[row] = Math.max(this.xOf(until), labelX + labelWidth);
        span.append(text(labelX, y + 11.5, "alert small", label));
      } else {
        leftOver += faults.length;
      }
      this.shapes.push(withTooltip(span, faults.map((fault) => fault.action).join("\n")));
    }

    if (rowEnds.length) this.drawLabel("Faults", 12);
    if (leftOver) this.drawLabel(`${leftOver} more`, faultRows * rowHeight + 12);
    this.y += (rowEnds.length + Math.sign(leftOver)) * rowHeight;
  }

  show(time) {
    this.total.textContent = countUntil(this.run.commits, time);
    update(this.cursor, { x1: this.xOf(time), x2: this.xOf(time) });
    update(this.picture, { "aria-valuenow": time, "aria-valuetext": formatTime(time) });
  }
}

// faultGroup merges simultaneous faults of one kind, such as the two directions of a cut.
const faultGroup = ({ at, until, action }) => `${at} ${until} ${action.split(" ")[0]}`;

/**
 * Draws a demo.Figure. Short labels of strips stand beside them, and all others above.
 * @param {SVGSVGElement} picture
 * @param {object} figure
 * @param {Room} room
 */
function drawFigure(picture, figure, { width, stretch }) {
  const labelWidth = Math.max(1, ...figure.rows.filter((row) => row.states).map((row) => 8 + textWidth(row.label, 12)));
  const left = labelWidth < width / 3.5 ? labelWidth : 1;
  const plot = width - left - 1;
  const barHeight = clamp(190 / figure.rows.filter((row) => row.values).length - 4 * figure.rows.length, 40, 130);
  const shapes = [];
  let y = 2;
  for (const row of figure.rows) {
    const stripHeight = figure.to_ns || figure.rows.length > 4 ? 13 : 26;
    const height = (row.values ? barHeight : stripHeight) * stretch;
    if (row.values || left <= 2) {
      shapes.push(text(left, y + 14, "", row.label), text(width - 1, y + 14, "bold end", row.values ? row.summary ?? `at most ${Math.max(...row.values)}` : ""));
      y += 20;
    } else {
      shapes.push(text(0, y + height / 2 + 4.5, "", row.label));
    }
    if (row.values) {
      shapes.push(rect(left, y, plot, height, "track"), ...bars(row.values, row.max, left, y, plot, height));
    } else {
      const pitch = plot / row.states.length;
      shapes.push(...row.states.map((state, i) => rect(left + i * pitch, y, pitch - Math.min(2, pitch / 4), height, figure.legend[state].tone, 1)));
    }
    y += height + 4;
  }
  const { from_ns: from, to_ns: to } = figure;
  if (to > from) shapes.push(...timeAxis(from, to, y, (time) => left + (plot * (time - from)) / (to - from)));
  else shapes.push(text(left, y + 12, "muted small", figure.left), text(left + plot, y + 12, "muted small end", figure.right));
  const key = legend(left, y + 36, figure.legend ?? [], width);
  draw(picture, width, figure.legend ? key.bottom + 5 : y + 22, [...shapes, ...key.shapes]);
}
