// Follows one write in the lesson player, and cuts the power at one of its steps. A stop of the course contrasts such writes.

/**
 * What the address says about a followed write. follow is the time from which the write is the first, and cut the kind of
 * the scene at which the power is cut. scene names the scene that is shown, and step does so after a cut.
 * If the student came from the course, stop counts from 1, and back and answers are the step and the answers to return to.
 * @typedef {{plan: string, follow: number, scene?: string, cut?: string, step?: number, stop?: number, back?: string, answers?: string}} WriteAddress
 */

const FATES = { survived: "The write survived. ", doubtful: "The commit survived, but a check fails. ", lost: "The write is gone. ", damaged: "The database is damaged. " };
const progress = openStorage("localStorage"); // the stops whose takeaway the student has reached

/**
 * Shows what the course and a followed write add to a lesson's frame.
 * @param {string} kind of the scene, which may be a fate
 * @param {number|undefined} stop
 * @param {string} label of the button for a power cut
 * @param {?object} address to which that button leads; null disables it
 */
function showWriteControls(kind, stop, label, address) {
  if (kind in FATES) Object.assign($("step-kind"), { textContent: FATES[kind], className: kind });
  Object.assign($("cut-power"), { hidden: false, textContent: label, ariaDisabled: !address, onclick: () => address && visit(addressOf(address)) });
  $("course").hidden = !stop;
  [...$("course").children].forEach((link, i) => (link.ariaCurrent = i + 1 === stop ? "step" : null));
  page.course.forEach(({ title }, i) => ($("course").children[i].title = progress[`tornpage.done.${title}`] ? "Done" : ""));
  if (stop && kind) defineLaterTerms(stop);
}

/** @param {number} stop its step may use terms that only a later stop introduces, which are then defined below the step */
function defineLaterTerms(stop) {
  const known = page.course.slice(0, stop).flatMap(({ terms }) => terms.map(({ name }) => name));
  const later = new Map(page.course.flatMap(({ terms }) => terms.map(({ name, definition }) => [name, definition])));
  const sentences = `${$("step-text").textContent} ${$("step-note").textContent}`;
  const used = [...later].filter(([name]) => !known.includes(name) && new RegExp(`\\b${name}s?\\b`, "i").test(sentences));
  $("step-terms").textContent = used.map(([name, definition]) => `${capitalize(name)}: ${definition}.`).join(" ");
}

/** CourseStage shows a stop of the course. Its steps were simulated when the site was built. */
class CourseStage extends Stage {
  /**
   * @param {number} stop counts from 1
   * @param {number[]} answers
   */
  constructor(stop, answers) {
    const lesson = page.course[stop - 1];
    super({ ...lesson, name: "course", title: `Stop ${stop}: ${lesson.title}`, choice: menu.addressOf(designOf(lesson.runs[0].plan.match(/^scenario +(\S+)/m)[1])) }, answers, (index) => openFrame(this, index));
    Object.assign(this, { stop, onward: $("course").children[stop] });
  }

  get address() {
    return { course: this.stop, step: this.index + 1, answers: this.answers };
  }

  show(index, run) {
    super.show(index, run);
    const { step: { kind, plan, follow, cut: earlierCut }, asks, first, last } = this.frames[index];
    const isScene = !asks && !first && !last;
    if (last) progress[`tornpage.done.${page.course[this.stop - 1].title}`] = "yes";
    const cut = { plan, follow, cut: kind, stop: this.stop, back: index + 1, answers: this.answers };
    showWriteControls(isScene ? kind : "", this.stop, "Cut the power here", isScene && !earlierCut ? cut : null);
    if (last && this.lesson.quorumPlan) Object.assign($("cut-power"), { textContent: "Design a quorum", ariaDisabled: false, onclick: openQuorumDialog });
    if (last) Object.assign($("next-step"), { ariaDisabled: false, textContent: `Next: ${this.onward.ariaLabel ?? this.onward.textContent}` });
    this.draw(false); // the room has changed
  }
}

/** WriteStage shows the life of a write, or what a power cut does to it. */
class WriteStage extends Stage {
  /**
   * @param {WriteAddress} place
   * @param {{title: string, scenes: (Step & {kind: string})[]}} life
   * @param {object} run
   */
  constructor(place, { title, scenes }, run) {
    const runs = [{ plan: run.plan, hash: run.hash, replay: "tornpage replay write.plan" }];
    const steps = scenes.map((scene) => ({ ...scene, run: 0 }));
    const choice = menu.addressOf(designOf(run.scenario));
    super({ name: "write", title: `${scenes[0].kind in FATES ? "Your power cut" : run.scenario}: ${title}`, choice, terms: [], steps, runs }, [], (index) => openFrame(this, index));
    Object.assign(this, { place, isCut: scenes[0].kind in FATES });
  }

  /** @returns {WriteAddress} */
  get address() {
    const { scene, cut, step, ...write } = this.place;
    const shown = this.isCut ? { cut, step: this.index + 1 } : { scene: this.frames[this.index].step.kind };
    return Object.fromEntries(Object.entries({ ...write, ...shown }).filter(([, value]) => value !== undefined));
  }

  show(index, run) {
    super.show(index, run);
    const { scene, cut, step, ...write } = this.address;
    const { kind } = this.frames[index].step;
    if (!this.isCut) showWriteControls(kind, write.stop, "Cut the power here", { ...write, cut: scene });
    else if (write.back) showWriteControls(kind, write.stop, "Back to the course", { course: write.stop, step: write.back, answers: write.answers ?? "" });
    else showWriteControls(kind, write.stop, "Back to the write", { ...write, scene: cut });
    showSwitches(run, (set) => openWrite({ ...this.address, step: 1 }, set));
    this.draw(false); // the room has changed
  }
}

/**
 * @param {WriteAddress} place
 * @param {{key: string, value: string}[]} [set] settings to change first
 */
async function openWrite(place, set) {
  const began = performance.now();
  const response = await ask(place.plan, { follow: { at: place.follow, cut: place.cut }, set });
  if (!response && !$("error").hidden && !document.body.dataset.mode) {
    // Nothing is on the screen after a reload, so the plan's run takes the write's place.
    const reason = $("error").textContent;
    history.replaceState(null, "", addressOf({ plan: place.plan }));
    await openAddress();
    showError(reason);
  }
  if (!response) return;
  setStatus(`Simulated in ${((performance.now() - began) / 1000).toFixed(1)} s`);

  const { life, recording } = response;
  if (stage instanceof WriteStage) lessonRuns.delete(stage.run.plan); // every cut has a run of its own
  lessonRuns.set(recording.plan, normalize(recording));
  if (set) history.pushState(null, "", location.hash);
  const next = new WriteStage({ ...place, plan: life.plan }, life, recording);
  await next.open(next.isCut ? (place.step ?? 1) - 1 : next.frames.findIndex(({ step }) => step.kind === (place.scene ?? place.cut)));
  if (!document.activeElement.checkVisibility() || document.activeElement === document.body) $("navigation").querySelector(".primary").focus({ preventScroll: true });
}

/**
 * Shows the switches that a run's scenario has.
 * @param {object} run
 * @param {(set: {key: string, value: string}[]) => void} rerun
 */
function showSwitches({ switches }, rerun) {
  for (const [key, isOn] of Object.entries(switches)) {
    const box = $(`switch-${key}`);
    box.parentElement.hidden = false;
    box.checked = isOn;
    box.onclick = (event) => {
      rerun([{ key, value: box.checked ? "on" : "off" }]);
      event.preventDefault(); // the box shows the run on the screen, which stays if the rerun fails
    };
  }
}

function enableFollowing() {
  const follow = (time) => visit(addressOf({ plan: player.run.plan, follow: time }));
  $("follow").onclick = () => follow(player.time);
  $("wal").onclick = ({ target }) => target.dataset.commit && follow(target.dataset.commit);
  $("course").append(
    ...page.course.map(({ title }, i) => html("a", { href: addressOf({ course: i + 1 }), "aria-label": title }, `${i + 1}`, html("span", {}, ` ${title}`))),
    html("a", { id: "free", href: menu.addressOf(START_DESIGN) }, "Free playground"),
  );
}
