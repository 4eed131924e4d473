// What happened in a run, in the words of "tornpage run".

/** @typedef {{kind: string, text: string, at: number, until: number, server: string, page: string}} Line */

/**
 * @param {Line[]} lines
 * @param {(line: Line) => void} visit
 */
function showStory(lines, visit) {
  const item = (line) => {
    const button = html("button", { "data-kind": line.kind }, html("time", {}, formatTime(line.at)), html("span", {}, line.text));
    button.onclick = () => visit(line);
    return html("li", {}, button);
  };
  const isOfFailure = ({ kind }) => ["headline", "cause", "note", "event"].includes(kind);
  const focused = document.activeElement?.dataset.kind;
  $("failure").replaceChildren(...lines.filter(isOfFailure).map(item));
  $("statements").replaceChildren(...lines.filter((line) => !isOfFailure(line)).map(item));
  if (focused) $("story").querySelector(`[data-kind="${focused}"]`)?.focus({ preventScroll: true });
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
