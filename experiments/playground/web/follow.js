// Follows one write in the lesson player, and cuts the power at one of its steps. The course is a list of such writes.

/**
 * What the address says about a followed write. follow is the time from which the write is the first, and cut the kind of
 * the scene at which the power is cut. scene names the scene that is shown, and step does so after a cut. stop counts from 1.
 * @typedef {{plan: string, follow: number, scene?: string, cut?: string, step?: number, stop?: number}} WriteAddress
 */
/** @typedef {{title: string, plan: string, at: number, scene: string, question: string, answer: string}} Stop */

const FATES = { survived: "The write survived. ", doubtful: "The commit survived, but the run fails. ", lost: "The write is gone. ", damaged: "The database is damaged. " };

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

    // At a stop, one click leads from the question to its answer.
    const stop = page.course.find(({ plan }, i) => i + 1 === place.stop && plan.includes(run.scenario));
    const [asked, answered] = [stop?.scene, stop?.answer].map((wanted) => steps.findIndex(({ kind }) => kind === wanted));
    if (asked >= 0 && answered > asked) steps.splice(asked + 1, answered - asked - 1);

    const choice = menu.addressOf(designOf(run.scenario));
    super({ name: "write", title: `${run.scenario}: ${title}`, choice, terms: [], steps, runs }, [], (index) => openFrame(this, index));
    Object.assign(this, { place, stop, isCut: scenes[0].kind in FATES });
  }

  /** @returns {WriteAddress} */
  get address() {
    const { plan, follow, cut, stop } = this.place;
    const shown = this.isCut ? { cut, step: this.index + 1 } : { scene: this.frames[this.index].step.kind };
    return { plan, follow, ...(stop && { stop }), ...shown };
  }

  show(index, run) {
    super.show(index, run);
    const { kind, text: sentence } = this.frames[index].step;
    $("step-kind").textContent = FATES[kind] ?? "";
    $("step-kind").className = kind in FATES ? kind : "";
    $("cut-power").hidden = false;
    $("cut-power").textContent = this.isCut ? "Back to the write" : "Cut the power here";
    $("cut-power").onclick = () => this.toggleCut();
    showSwitches(run, (set) => openWrite({ ...this.address, step: 1 }, set));
    if (!this.stop) return;

    // The stop's own scene asks the question, and the others repeat it above their sentence.
    const asks = kind === this.stop.scene;
    const button = this.stop.answer === "cut" ? $("cut-power") : $("next-step");
    $("feedback").hidden = false;
    $("feedback").className = "";
    $("feedback").textContent = asks ? sentence : this.stop.question;
    if (asks) {
      $("step-kind").textContent = "Question: ";
      $("step-text").textContent = `${this.stop.question} Press “${button.textContent}” to see.`;
      for (const other of [$("cut-power"), $("next-step")]) other.classList.toggle("primary", other === button);
    }
    $("course").hidden = false;
    [...$("course").children].forEach((link, i) => (link.ariaCurrent = i + 1 === this.place.stop ? "step" : null));
    this.draw(false); // the room has changed
  }

  toggleCut() {
    const { scene, cut, step, ...write } = this.address;
    location.hash = addressOf(this.isCut ? { ...write, scene: cut } : { ...write, cut: scene });
  }
}

/**
 * @param {WriteAddress} place
 * @param {{key: string, value: string}[]} [set] settings to change first
 */
async function openWrite(place, set) {
  const began = performance.now();
  const response = await ask(place.plan, { follow: { at: place.follow, cut: place.cut }, set });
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

/** @param {number} stop counts from 1 */
function openStop(stop) {
  const { plan, at, scene } = page.course[stop - 1];
  return openWrite({ plan, follow: at, scene, stop });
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
  const follow = (time) => (location.hash = addressOf({ plan: player.run.plan, follow: time }));
  $("follow").onclick = () => follow(player.time);
  $("wal").onclick = ({ target }) => target.dataset.commit && follow(target.dataset.commit);
  $("course").append(
    ...page.course.map(({ title }, i) => html("a", { href: addressOf({ course: i + 1 }), "aria-label": title }, `${i + 1}`, html("span", {}, ` ${title}`))),
    html("a", { id: "free", href: menu.addressOf(START_DESIGN) }, "Free playground"),
  );
}
