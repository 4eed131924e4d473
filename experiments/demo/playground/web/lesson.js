// The stage of a demo: one sentence and one picture at a time.

/** @typedef {{question: string, choices: string[], answer: number}} Prediction */
/** @typedef {{run: number, at_ns: number, text: string, view: object, prediction?: Prediction}} Step */
/** @typedef {{name: string, definition: string}} Term */
/** @typedef {{name: string, title: string, question: string, terms: Term[], takeaway: string, figure: object, steps: Step[], runs: object[]}} Lesson */
/**
 * A screen of a lesson. The first has its question and terms. A prediction gets one of its own, with the picture of the step before.
 * @typedef {{step: Step, text: string, asks?: Prediction, reveals?: Prediction, first?: boolean, last?: boolean}} Frame
 */

const SKIPPED = -1; // the answer of someone who does not want to predict
const ANIMATION_MS = 1800;
const STAGE_WIDTH = 620; // a wider stage magnifies the picture

/**
 * @param {Lesson} lesson
 * @returns {Frame[]}
 */
function listFrames({ question, steps, figure, comparison, takeaway }) {
  const frames = steps.flatMap((step, i) => {
    const frame = { step, text: step.text, reveals: steps[i - 1]?.prediction };
    return step.prediction ? [frame, { step, text: step.prediction.question, asks: step.prediction }] : [frame];
  });
  if (!question) return frames; // it is a write's life

  const opening = { step: steps[0], text: question, first: true };
  const view = figure ? { title: figure.title, chart: figure } : { title: "The runs compared", table: comparison };
  return [opening, ...frames, { step: { ...steps.at(-1), view }, text: takeaway, last: true }];
}

/** Stage shows the frames of one lesson, and keeps the student's answers. */
class Stage {
  /** @type {number} the index of the frame that is shown */
  index = 0;
  /** @type {?number} */
  animation = null;

  /**
   * @param {Lesson} lesson
   * @param {number[]} answers a choice for each prediction answered so far, in order
   * @param {(index: number) => void} open is asked to show a frame
   */
  constructor(lesson, answers, open) {
    this.lesson = lesson;
    this.frames = listFrames(lesson);
    this.predictions = this.frames.flatMap((frame) => frame.asks ?? []);
    this.answers = answers.slice(0, this.predictions.length);
    this.open = open;
  }

  /** @returns {boolean} whether a prediction is still open, which hides everything after it */
  get locked() {
    return this.answers.length < this.predictions.length;
  }

  /** @returns {number} the index of the last frame that may be shown */
  get limit() {
    return this.locked ? this.frames.findIndex((frame) => frame.asks === this.predictions[this.answers.length]) : this.frames.length - 1;
  }

  /** @returns {object} the state that the address holds */
  get address() {
    return { demo: this.lesson.name, step: this.index + 1, answers: this.answers };
  }

  /** @param {number} choice answers the prediction that is shown, if it offers that choice */
  answer(choice) {
    const { asks } = this.frames[this.index];
    if (!asks || choice >= asks.choices.length) return;
    this.answers[this.predictions.indexOf(asks)] = choice;
    this.open(this.index + 1);
  }

  /** Gives up all open predictions. */
  skipPredictions() {
    this.answers = this.predictions.map((_, i) => this.answers[i] ?? SKIPPED);
  }

  /**
   * @param {number} index
   * @param {object} run the recording of the frame's step
   */
  show(index, run) {
    const { step, text: sentence, asks, reveals, first, last } = this.frames[index];
    const forward = index === this.index + 1 || !this.run;
    Object.assign(this, { index, run });
    $("step-number").textContent = `${index + 1} / ${this.frames.length}`;
    $("step-kind").textContent = asks ? "Predict: " : first ? "Question: " : last ? "Takeaway: " : "";
    $("step-kind").className = "";
    $("step-text").textContent = sentence.replaceAll(/(?<=\d) (?=ms|KiB)/g, "\u00a0");
    $("step-note").textContent = (!asks && !first && !last && step.note) || "";
    $("step-terms").textContent = "";
    $("next-step").textContent = "Next";
    $("stage-title").textContent = step.view.title;
    $("previous-step").ariaDisabled = index === 0;
    $("next-step").ariaDisabled = index === this.limit;
    $("again").hidden = first || !step.view.from_ns;
    $("stage").hidden = Boolean(first);
    $("terms").hidden = !first;
    $("terms").replaceChildren(...this.lesson.terms.map(({ name, definition }) => html("div", {}, html("dt", {}, name), html("dd", {}, definition))));
    this.showChoices(asks);
    this.showFeedback(reveals);
    this.draw(forward && !asks);
  }

  /** @param {Prediction} [prediction] */
  showChoices(prediction) {
    if ($("choices").contains(document.activeElement)) $("next-step").focus({ preventScroll: true });
    $("choices").replaceChildren(...(prediction?.choices ?? []).map((choice, i) => {
      const chosen = this.answers[this.predictions.indexOf(prediction)] === i;
      const button = html("button", { "aria-pressed": chosen, "aria-keyshortcuts": i + 1 }, html("kbd", {}, i + 1), ` ${choice}`);
      button.onclick = () => this.answer(i);
      return button;
    }));
  }

  /** @param {Prediction} [prediction] the one that this frame settles */
  showFeedback(prediction) {
    const chosen = prediction?.choices[this.answers[this.predictions.indexOf(prediction)]];
    const correct = prediction?.choices[prediction.answer];
    $("feedback").hidden = !chosen;
    $("feedback").className = chosen === correct ? "right" : "wrong";
    $("feedback").textContent = !chosen ? "" : chosen === correct ? `✓ You predicted “${chosen}”.` : `✗ The answer is “${correct}”.`;
  }

  /** @param {boolean} animate whether to play the run up to the step's moment */
  draw(animate) {
    cancelAnimationFrame(this.animation);
    const { step, first } = this.frames[this.index];
    if (first) return;
    const { view, at_ns: to } = step;
    const { clientWidth, clientHeight } = $("canvas");
    const width = clamp(clientWidth, MIN_WIDTH, STAGE_WIDTH);
    const picture = fitPicture($("picture"), step, this.run, width, (clientHeight * width) / clientWidth);
    const from = animate && view.from_ns && !matchMedia("(prefers-reduced-motion: reduce)").matches ? view.from_ns : to;
    const began = performance.now();
    const advance = () => {
      const time = Math.min(to, from + ((to - from) * (performance.now() - began)) / ANIMATION_MS);
      picture.show(time);
      $("stage-clock").textContent = view.cluster || view.logs || view.write || view.stored || view.page || view.chain || view.links ? `${(time / MILLISECOND).toFixed(1)} ms` : "";
      if (time < to) this.animation = requestAnimationFrame(advance);
    };
    advance();
  }
}
