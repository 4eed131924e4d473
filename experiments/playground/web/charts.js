// The timeline of a run, and a demo's figure.

function bars(values, max, x, y, width, height) {
  const pitch = width / values.length;
  return values.flatMap((value, i) => {
    if (!value) return [];
    const size = Math.max(1.5, (height * value) / max);
    return withTooltip(rect(x + i * pitch, y + height - size, pitch * 0.8, size, "f-s0"), formatNumber(value));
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

const TIMELINE = { left: 70, columnWidth: 8, barHeight: 44, faultHeight: 19 };

// TimelineView shows commits and faults over a span of the run, and seeks on a click or drag.
class TimelineView {
  constructor(picture, run, width, [from, to], seek) {
    const { left, columnWidth, barHeight, faultHeight } = TIMELINE;
    const plot = width - left - 2;
    const columns = Math.floor(plot / columnWidth);
    this.picture = picture;
    this.run = run;
    this.xOf = (time) => left + (plot * (clamp(time, from, to) - from)) / (to - from);

    const commits = Array(columns).fill(0);
    for (const { at } of run.commits) if (from <= at && at < to) commits[Math.floor((columns * (at - from)) / (to - from))]++;
    this.total = update(text(left - 12, 40, "strong end", ""), { id: "commits" });
    const shapes = [text(left - 12, 22, "muted end", "Commits"), this.total];

    // The run's own chart is too coarse for a lesson that shows only a part of the run.
    const chart = from === 0 && to >= run.workloadEnd ? run.chart : null;
    let faultsTop = barHeight + 10;
    if (chart) {
      const [writes, reads] = chart.series;
      const chartWidth = (plot * chart.interval_ns * writes.counts.length) / (to - from);
      shapes.push(...bars(writes.counts, Math.max(...writes.counts), left, 4, Math.min(chartWidth, plot), barHeight));
      if (reads) {
        shapes.push(withTooltip(text(left - 12, faultsTop + 14, "muted end", "Reads"), reads.label));
        shapes.push(...bars(reads.counts, Math.max(...reads.counts), left, faultsTop, Math.min(chartWidth, plot), faultHeight));
        faultsTop += faultHeight + 6;
      }
    } else {
      shapes.push(...bars(commits, Math.max(...commits), left, 4, plot, barHeight));
    }

    const rowEnds = []; // each fault goes in the first row with room for it and its label
    const finalCut = { at: run.workloadEnd, until: run.workloadEnd, action: "final power cut" };
    const visible = [...run.faults, finalCut].filter((fault) => fault.at < to && from <= fault.until);
    for (const faults of Map.groupBy(visible, faultGroup).values()) {
      const [{ at, until, action }] = faults;
      const label = faults.length > 1 ? `${action} and ${faults.length - 1} more` : action;
      const lines = wrap(label, plot - 8, 11);
      const labelWidth = Math.max(...lines.map((part) => textWidth(part, 11)));
      const x = this.xOf(at);
      const fits = x + labelWidth + 6 < this.xOf(until);
      const labelX = at === until && x + labelWidth + 8 > width ? Math.max(0, x - labelWidth - 4) : Math.min((fits ? x : this.xOf(until)) + 6, width - labelWidth - 2);
      let row = rowEnds.findIndex((rowEnd) => rowEnd < Math.min(x, labelX));
      if (row < 0 || lines.length > 1) row = rowEnds.length;
      lines.forEach((_, i) => (rowEnds[row + i] = Math.max(this.xOf(until), labelX + labelWidth)));
      const y = faultsTop + row * faultHeight;
      const span = svg("g", {}, rect(x, y, Math.max(2, this.xOf(until) - x), faultHeight - 4, "bad"));
      span.append(...lines.map((part, i) => text(labelX, y + 11.5 + i * faultHeight, "alert small", part)));
      shapes.push(withTooltip(span, faults.map((fault) => fault.action).join("\n")));
    }
    if (rowEnds.length) shapes.push(text(left - 12, faultsTop + 12, "muted end", "Faults"));
    const bottom = faultsTop + rowEnds.length * faultHeight;
    this.cursor = line(0, 0, 0, bottom + 4, "cursor");
    draw(picture, width, bottom + 20, [...shapes, ...timeAxis(from, to, bottom, this.xOf), this.cursor]);

    picture.setAttribute("aria-valuemax", run.end);
    picture.onpointerdown = picture.onpointermove = (event) => {
      if (event.buttons !== 1) return;
      const { x } = new DOMPoint(event.clientX, event.clientY).matrixTransform(picture.getScreenCTM().inverse());
      seek(from + (to - from) * clamp((x - left) / plot, 0, 1));
    };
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
