// What happened in a run, in the words of "tornpage run".

/** @typedef {{kind: string, text: string, at: number, until: number, server: string, page: string}} Line */

const HEADLINE_WORDS = 50;
// The first of these kinds that a run has is its headline.
const HEADLINE_KINDS = ["headline", "lost-commits", "stall", "refused-writes", "read-outage", "failover", "torn-pages", "anomalies", "slowdown", "log-gap",
  "server-events", "untested-steps"];

/** @type {(line: Line) => boolean} */
const isBadNews = ({ kind }) => ["headline", "event", "lost-commits"].includes(kind);

/** Story shows one statement at a time. The timeline has a marker for each. */
class Story {
  /** @type {Line[]} in time order */
  lines = [];
  /** @type {number} of the line that is shown, or -1 if the run has no headline */
  index = -1;
  /** @type {boolean} whether the user has opened the line, which shows all its details */
  chosen = false;
  /** @type {Line|undefined} the first torn page, unless only the final power cut tore it and no check minds */
  tear;
  /** @type {(line: Line) => void} */
  onInspect = () => {};

  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    $("previous-statement").onclick = () => this.open(this.position - 1);
    $("next-statement").onclick = () => this.open(this.position + 1);
  }

  /** @returns {number} where the buttons step from. From the headline, they begin with the first line. */
  get position() {
    return this.chosen ? this.index : -1;
  }

  /**
   * @param {Line[]} told
   * @param {boolean} [keepChoice] is for the same run told again, with its causes
   */
  load(told, keepChoice = false) {
    const previous = keepChoice && this.chosen && this.lines[this.index];

    // A failure's cause and notes are details of its headline, which need not repeat the scenario and the seed.
    const reasons = told.filter(({ kind }) => kind === "cause" || kind === "note");
    const withReasons = (line) => ({ ...line, text: [line.text.replace(/^\S+ seed \d+: \S+ \S+: /, ""), ...reasons.map(({ text }) => text)].join("\n") });
    this.lines = told.filter((line) => !reasons.includes(line)).map((line) => (line.kind === "headline" ? withReasons(line) : line));
    this.lines.sort((a, b) => a.at - b.at || (a.kind === "headline") - (b.kind === "headline"));

    const failure = told.find(({ kind }) => kind === "headline");
    const tear = told.find(({ kind, at, page }) => kind === "torn-pages" && page && (at < this.player.run.workloadEnd || failure?.page));
    this.tear = tear && { ...tear, page: failure?.page || tear.page };

    const indexOf = (kind) => (kind === "torn-pages" && !tear ? -1 : this.lines.findIndex((line) => line.kind === kind));
    const kept = this.lines.findIndex(({ kind, at }) => kind === previous.kind && at === previous.at);
    this.chosen = kept >= 0;
    this.index = this.chosen ? kept : HEADLINE_KINDS.map(indexOf).find((index) => index >= 0) ?? -1;
    this.show();
  }

  /** @param {number} index of a line, which is shown in full and at its moment */
  open(index) {
    const line = this.lines[index];
    if (!line) return;
    Object.assign(this, { index, chosen: true });
    this.show();
    this.player.seek(line.at);
    this.player.showSpan(...this.player.span);
  }

  show() {
    const line = this.lines[this.index];
    const whole = line?.text.replace(/:\n\s*/, ": ") ?? `The database acknowledged ${this.player.run.commits.length} commits.`;
    const [sentence, ...details] = (this.chosen ? whole : firstWords(whole.split("\n", 2).join("\n"), HEADLINE_WORDS)).split("\n");
    $("statement").textContent = sentence;
    $("statement-details").textContent = details.map((detail) => detail.trim()).join(" · ");
    $("story").classList.toggle("failure", Boolean(line && isBadNews(line)));

    const { length } = this.lines;
    $("statement-number").textContent = this.chosen ? `${this.index + 1} of ${length}` : `${length} statement${length === 1 ? "" : "s"}`;
    $("previous-statement").ariaDisabled = this.position <= 0;
    $("next-statement").ariaDisabled = this.position === length - 1;

    const withPage = this.chosen && line.page ? line : this.tear ?? line;
    $("statement-page").hidden = !withPage?.page;
    $("statement-page").textContent = withPage === this.tear ? "Inspect a torn page" : "Inspect the page";
    $("statement-page").onclick = () => this.onInspect(withPage);
  }
}

/**
 * Returns the span on which the timeline opens: the faults, the stalls that ended and a failure, or else the workload.
 * @param {object} run
 * @returns {[number, number]}
 */
function interestingSpan({ faults, story, commits, workloadEnd }) {
  const lastCommit = commits.at(-1)?.at ?? workloadEnd;
  const effects = story.filter(({ kind }) => ["stall", "read-outage", "failover", faults.length ? "headline" : "event"].includes(kind));
  const times = [
    ...faults.flatMap(({ at, until }) => [at, until]).filter((time) => time < workloadEnd),
    ...effects.flatMap(({ at, until }) => [at, until || at]).filter((time) => time <= lastCommit),
  ];
  if (!times.length) return [0, 1.05 * lastCommit];

  const [from, to] = [Math.min(...times), Math.max(...times)];
  const margin = Math.max((to - from) / 4, (faults.length ? 30 : 5) * MILLISECOND);
  return [Math.max(0, from - margin), to + margin];
}
