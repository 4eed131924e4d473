// What happened in a run, in the words of "tornpage run".

/** @typedef {{kind: string, text: string, at: number, until: number, server: string, page: string}} Line */

const HEADLINE_WORDS = 50;
// The first of these kinds that a run has is its headline.
const HEADLINE_KINDS = ["headline", "lost-commits", "commits", "stall", "refused-writes", "read-outage", "failover", "torn-pages", "anomalies", "slowdown", "log-gap",
  "server-events", "untested-steps"];

// What a run says in place of an incident's decisive statement, if it has none of that kind.
const ABSENCES = {
  headline: "No check failed.", "lost-commits": "No acknowledged commit was lost.", stall: "Commits did not stall.",
  "server-events": "No server exited or restarted.", "refused-writes": "No write was refused.", "torn-pages": "No page was torn.",
};

/** @type {(line: Line) => string} its first line, without the scenario and the seed */
const summarize = ({ text }) => text.replace(/^\S+ seed \d+: \S+ \S+: |^What the servers did:\s*/, "").split("\n")[0];

/** @type {(line: Line) => boolean} */
const isBadNews = ({ kind }) => ["headline", "event", "lost-commits"].includes(kind);

/** @type {(run: object) => boolean} whether a server stopped before the final power cut */
const hasCrash = ({ nodes, workloadEnd }) => nodes.some(({ client, up }) => !client && up.some(({ at, value }) => !value && at < workloadEnd));

/** Story shows one statement at a time. The timeline has a marker for each. */
class Story {
  /** @type {Line[]} in time order */
  lines = [];
  /** @type {Line|undefined} the line that the user has opened, in place of the headline */
  opened;
  /** @type {Line|undefined} the first torn page, unless only the final power cut tore it and no check minds */
  tear;
  /** @type {{decisive?: string, before?: Line}} the kind of an incident's headline and, once its fix is applied, the headline without the fix */
  incident = {};

  /** @param {Player} player */
  constructor(player) {
    this.player = player;
    $("previous-statement").onclick = () => this.open(this.lines[this.lines.indexOf(this.opened) - 1]);
    $("next-statement").onclick = () => this.open(this.lines[this.lines.indexOf(this.opened) + 1]);
    $("to-headline").onclick = () => {
      this.opened = undefined;
      this.show();
      this.player.showSpan(...this.player.span);
      $("next-statement").focus();
    };
  }

  /** @type {(told: Line[], opened?: Line) => void} opened stays open when the same run is told again, with its causes */
  load(told, opened) {
    // A failure's cause and notes are details of its headline, which need not repeat the scenario and the seed.
    const reasons = told.filter(({ kind }) => kind === "cause" || kind === "note");
    const withReasons = (line) => ({ ...line, text: [line.text.replace(/^\S+ seed \d+: \S+ \S+: /, ""), ...reasons.map(({ text }) => text)].join("\n") });
    this.lines = told.filter((line) => !reasons.includes(line)).map((line) => (line.kind === "headline" ? withReasons(line) : line));
    this.lines.sort((a, b) => a.at - b.at || (a.kind === "headline") - (b.kind === "headline"));

    const failure = told.find(({ kind }) => kind === "headline");
    const tear = told.find(({ kind, at, page }) => kind === "torn-pages" && page && (at < this.player.run.workloadEnd || failure?.page));
    this.tear = tear && { ...tear, page: failure?.page || tear.page };

    const kinds = [this.incident.decisive, ...HEADLINE_KINDS.filter((kind) => kind !== "torn-pages" || tear)];
    this.headline = kinds.map((kind) => this.lines.find((line) => line.kind === kind)).find(Boolean);
    this.opened = this.lines.find(({ kind, at }) => kind === opened?.kind && at === opened.at);
    this.show();
  }

  /** @param {Line} [line] is shown in full and at its moment */
  open(line) {
    if (!line) return;
    this.opened = line;
    this.show();
    this.player.seek(line.at);
    this.player.showSpan(...this.player.span);
  }

  show() {
    const line = this.opened ?? this.headline;
    const whole = line?.text.replace(/:\n\s*/, ": ") ?? `The database acknowledged ${this.player.run.commits.length} commits.`;
    const [sentence, ...details] = (this.opened ? whole : firstWords(whole.split("\n", 2).join("\n"), HEADLINE_WORDS)).split("\n");
    const saysNoLoss = !this.opened && this.player.run.keptAllCommits && hasCrash(this.player.run);
    const isRepeated = (detail) => saysNoLoss && detail === "no acknowledged commit was lost";
    $("statement").textContent = saysNoLoss ? `${sentence.replace(/\.$/, "")}. ${ABSENCES["lost-commits"]}` : sentence;
    $("statement-details").textContent = details.map((detail) => detail.trim()).filter((detail) => !isRepeated(detail)).join(" · ");
    $("story").classList.toggle("failure", Boolean(line && isBadNews(line)));

    const { decisive, before } = this.incident;
    if ($("story").classList.toggle("compared", Boolean(before && !this.opened))) {
      $("statement").textContent = `Before: ${summarize(before)}`;
      $("statement-details").textContent = `After: ${line?.kind === decisive ? summarize(line) : ABSENCES[decisive] ?? "This did not happen."}`;
    }

    const paragraph = $("statement").parentElement;
    $("story").classList.remove("long");
    $("story").classList.toggle("long", paragraph.scrollHeight > paragraph.clientHeight);

    $("to-headline").hidden = !this.opened;
    $("to-headline").textContent = before ? "Before and after" : "Headline";

    const [number, count] = [this.lines.indexOf(this.opened) + 1, this.lines.length];
    $("statement-number").textContent = number ? `${number} of ${count}` : `${count} statement${count === 1 ? "" : "s"}`;
    $("previous-statement").ariaDisabled = number <= 1;
    $("next-statement").ariaDisabled = number === count;

    this.withPage = this.opened?.page ? this.opened : this.tear ?? line;
    $("statement-page").hidden = !this.withPage?.page;
    $("statement-page").textContent = this.withPage === this.tear ? "Inspect a torn page" : "Inspect the page";
  }
}

/**
 * Returns the span on which the timeline opens: the faults, the stalls that ended and a failure, or else the workload.
 * @param {object} run
 * @param {number} moment at which the run opens
 * @returns {[number, number]}
 */
function interestingSpan({ faults, actions, story, commits, workloadEnd }, moment) {
  const lastCommit = commits.at(-1)?.at ?? workloadEnd;
  const effects = story.filter(({ kind }) => ["commits", "stall", "read-outage", "failover", faults.length ? "headline" : "event"].includes(kind));
  const times = [
    ...[...faults, ...actions].flatMap(({ at, until }) => [at, until]).filter((time) => time < workloadEnd),
    ...effects.flatMap(({ at, until }) => [at, until || at]).filter((time) => time <= lastCommit),
  ];
  if (!times.length) return [0, 1.05 * lastCommit];

  const [from, to] = [Math.min(moment, ...times), Math.max(moment, ...times)];
  const margin = Math.max((to - from) / 4, (faults.length ? 30 : 5) * MILLISECOND);
  return [Math.max(0, from - margin), to + margin];
}
