// Playback of a recording, and its verdicts.

// listEvents returns the moments that stepping stops at, in time order.
function listEvents(run) {
  const events = [];
  const add = (at, description) => at <= run.end && events.push({ at, description });
  for (const { from, to, bytes, at, arrived } of run.messages) {
    const [sender, receiver] = [run.nodes[from].name, run.nodes[to].name];
    add(at, `${sender} sends ${bytes} bytes to ${receiver}${arrived === NEVER ? " (never delivered)" : ""}`);
    add(arrived, `${receiver} receives ${bytes} bytes from ${sender}`);
  }
  for (const { at, lsn } of run.records) add(at, `The writer appends WAL up to ${lsn}`);
  for (const { name, log, up } of run.nodes) {
    for (const { record, synced } of log) add(synced, `${name} syncs the record ending at ${run.records[record].lsn}`);
    for (const { at, value } of up) add(at, `${name} ${value ? "starts" : "stops"}`);
  }
  for (const { at, value } of run.durable) if (value) add(at, `The durable LSN is now ${run.records[value - 1].lsn}`);
  for (const { at, value } of run.commits) add(at, `A commit is acknowledged after ${formatTime(value)}`);
  for (const { at, until, action } of run.faults) {
    add(until, `Fault ends: ${action}`);
    add(at, `Fault: ${action}`);
  }
  add(run.workloadEnd, "The final power cut, after which the checks read the data back");
  return events.sort((a, b) => a.at - b.at);
}

// A drawing gets the first of these scales at which it fits its panel.
const PANEL_SCALES = [1.6, 1.45, 1.3, 1.2, 1.1, 1, 0.92, 0.85];
const MIN_CLUSTER_SCALE = 0.83; // its smallest labels then have 9 pixels
const CROWDED_STRETCH = 0.5; // a cluster that has to shrink also gives up some of its gaps
const MIN_MAGNIFIED_WIDTH = 400; // a narrower drawing would be crowded

/**
 * Creates a panel's drawing, as large as the panel's height allows.
 * @param {string} id
 * @param {number[]} times the moments at which it must fit
 * @param {(width: number) => Picture} create
 * @returns {Picture}
 */
function fillPanel(id, times, create) {
  const panel = $(id).parentElement;
  const isStacked = matchMedia("(max-width: 60rem)").matches; // the panels then take their height from the drawings
  let view;
  for (const scale of isStacked ? [1] : PANEL_SCALES) {
    const width = Math.max(Math.min(MIN_MAGNIFIED_WIDTH, widthOf(id)), widthOf(id) / scale);
    view = create(width);
    for (const time of times) view.show(time);
    if (($(id).viewBox.baseVal.height * panel.clientWidth) / width <= panel.clientHeight) break;
  }
  return view;
}

// Player keeps all views at one simulated time.
class Player {
  run = null;
  time = 0;
  frame = null; // the pending animation frame while playing

  /** @type {[number, number]} the times that the timeline shows */
  span = [0, 1];
  /** @type {?Inspector} */
  inspector = null;
  story = new Story(this);
  onPause = () => {};

  constructor(onSelect) {
    this.onSelect = onSelect;
    $("play").onclick = () => this.toggle();
    $("back").onclick = () => this.step(-1);
    $("forward").onclick = () => this.step(1);
    $("zoom-in").onclick = () => this.zoom(1 / 2);
    $("zoom-out").onclick = () => this.zoom(2);
    $("zoom-all").onclick = () => this.zoom(Infinity);
    $("porcupine").ontoggle = () => this.showPorcupine();
  }

  load(run, time) {
    $("viewer").hidden = false;
    if (run === this.run) return;
    const [from, to] = interestingSpan(run, time);
    Object.assign(this, { run, time, span: [from, Math.min(to, run.end)] });
    this.inspector?.load(run);
    this.story.load(run.story ?? []);
    this.events = listEvents(run);
    $("wal-title").textContent = run.records.length ? "WAL by node" : "State";
    this.showVerdicts();
    this.layOut();
    this.showPorcupine();
  }

  /** Builds the panels at their present size. */
  layOut() {
    const focused = document.activeElement?.dataset.target;
    $("panels").classList.toggle("inspecting", this.inspecting);
    $("panels").style.minHeight = "";
    $("panels").style.setProperty("--above", `${document.body.dataset.mode === "plan" ? $("first-screen").offsetHeight : 0}px`);

    // The timeline comes first, because the other panels get the height that it leaves.
    this.showSpan(...this.span);
    this.cluster = fillPanel("cluster", [], (width) => {
      const stretch = width > widthOf("cluster") ? CROWDED_STRETCH : 1;
      return new ClusterView($("cluster"), this.run, width, { onSelect: this.onSelect, stretch });
    });

    // In a low window the page scrolls a little, so that the cluster's labels stay legible.
    const lacking = MIN_CLUSTER_SCALE * $("cluster").viewBox.baseVal.height - $("cluster").parentElement.clientHeight;
    if (lacking > 0 && !this.inspecting) $("panels").style.minHeight = `${$("panels").offsetHeight + lacking}px`;
    this.wal = this.inspecting ? null : fillPanel("wal", [this.run.commits.at(-1)?.at ?? 0, this.time], (width) => new WALView($("wal"), this.run, width));
    if (focused) $("cluster").querySelector(`[data-target="${CSS.escape(focused)}"]`)?.focus();
    this.show(this.time);
  }

  get inspecting() {
    return Boolean(this.inspector?.selection.server);
  }

  get end() {
    return this.run.end;
  }

  /** @type {(from: number, to: number) => void} */
  showSpan(from, to) {
    this.span = [from, to];
    this.timeline = new TimelineView($("timeline"), this.run, widthOf("timeline"), this.span, this.story, (time) => this.seek(time));
    this.timeline.show(this.time);
  }

  /** @param {number} factor multiplies the length of the timeline's span, which is then centred on the cursor */
  zoom(factor) {
    const length = clamp((this.span[1] - this.span[0]) * factor, MILLISECOND / 10, this.end);
    const from = clamp(this.time - length / 2, 0, this.end - length);
    this.showSpan(from, from + length);
  }

  show(time) {
    this.time = clamp(Math.round(time), 0, this.end);
    if (this.time < this.span[0] || this.time > this.span[1]) this.zoom(1);
    if (this.inspecting !== $("panels").classList.contains("inspecting")) return this.layOut();

    for (const view of [this.cluster, this.wal, this.timeline, this.inspector]) view?.show(this.time);
    this.cluster.showLegend(...(this.frame ? this.span : [this.time, this.time])); // during playback, that of one moment would flicker
    $("clock").textContent = `${(this.time / MILLISECOND).toFixed(3)} ms`;
    $("event").textContent = this.events[countUntil(this.events, this.time) - 1]?.description ?? "";
  }

  seek(time) {
    this.pause();
    this.show(time);
  }

  step(direction) {
    if (direction > 0) this.seek(this.events[countUntil(this.events, this.time)]?.at ?? this.end);
    else this.seek(this.events[countUntil(this.events, this.time - 1) - 1]?.at ?? 0);
  }

  pause() {
    cancelAnimationFrame(this.frame);
    this.frame = null;
    $("play").textContent = "Play";
    this.onPause();
  }

  toggle() {
    if (this.frame) return this.seek(this.time);
    if (this.time >= this.end) this.show(0);
    let previous;
    const advance = (now) => {
      const elapsed = Math.min(now - (previous ?? now), 100); // a hidden tab gets no frames
      previous = now;
      this.show(this.time + (elapsed * MILLISECOND) / $("slowdown").value);
      if (this.time < this.end) this.frame = requestAnimationFrame(advance);
      else this.pause();
    };
    this.frame = requestAnimationFrame(advance);
    $("play").textContent = "Pause";
  }

  showVerdicts() {
    const { verdicts } = this.run;
    const [failed, undecided] = ["broken", "undecided"].map((wanted) => verdicts.filter(({ result }) => result === wanted).length);
    const problems = [failed && `${failed} failed`, undecided && `${undecided} undecided`].filter(Boolean).join(", ");
    const passed = this.run.hasLostCommits ? "Commits lost, as designed" : `All ${verdicts.length} checks passed`;
    $("summary").textContent = problems ? `Checks: ${problems}` : passed;
    $("verdict").textContent = `${failed ? "✗" : undecided ? "?" : this.run.hasLostCommits ? "!" : "✓"} ${$("summary").textContent}`;
    $("verdict").className = problems || this.run.hasLostCommits ? "wrong" : "right";
    $("warnings").replaceChildren(...this.run.notes.map((note) => html("li", {}, note)));
    $("verdicts").replaceChildren(...verdicts.map(({ check, result, rule, what, details }) => {
      const mark = html("span", { class: "mark" }, { holds: "✓", broken: "✗" }[result] ?? "?");
      const item = html("li", { class: result === "holds" ? "good" : "bad" }, mark, html("b", {}, check), rule && `: ${rule}`);
      if (result !== "holds") item.append(html("span", { class: "reached" }, [`${result}: ${what}`, ...details.slice(0, 3)].join("\n")));
      else if (what) item.append(` (${what})`);
      return item;
    }));
  }

  // Porcupine measures its text, so the frame is created only while it is visible.
  showPorcupine() {
    const page = this.run.porcupine;
    $("porcupine-help").textContent = page
      ? "Operations on the key that a failed check names, or else on the busiest key. The line joins their linearization points (LP) in a valid order, as far as there is one."
      : "This run has no key-value history. The register workload has one.";
    $("porcupine-frame").replaceChildren();
    if (page && $("porcupine").open) $("porcupine-frame").append(html("iframe", { title: "Porcupine's timeline", sandbox: "allow-scripts", srcdoc: page }));
  }
}
