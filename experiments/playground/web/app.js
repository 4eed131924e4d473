// Navigation and controls. The address holds the state: #demo=NAME&step=N or #plan=TEXT&at=NANOSECONDS.

const MAX_INPUT_MIB = 64;

const page = JSON.parse($("data").textContent);
const simulator = page.worker ? new Simulator(page.worker, page.scenarios, setStatus) : null;
const player = new Player(simulator && selectTarget);
const lessonRuns = new Map(page.recordings?.map((run) => [run.plan, normalize(run)])); // by plan text
let lesson = null; // null while a plan of the user's is shown
let stepNumber = 0; // 0 is the question, before the first step
let pending = null; // the AbortController of the simulation in progress

function setStatus(message) {
  $("status").textContent = message;
}

function setPending(controller) {
  pending?.abort();
  pending = controller;
  $("cancel").hidden = $("progress").hidden = !pending;
  document.querySelector("main").ariaBusy = Boolean(pending);
}

function showError(message) {
  setStatus("");
  $("error").textContent = truncate(message, 2000);
  $("error").hidden = false;
  $("error").scrollIntoView({ block: "nearest" });
}

// simulate returns a recording, or null if the run failed or was cancelled.
async function simulate(input, request = {}) {
  const controller = new AbortController();
  setPending(controller);
  player.pause();
  $("error").hidden = true;
  try {
    const began = performance.now();
    const bytes = new Uint8Array(await new Blob([input]).arrayBuffer());
    const run = await simulator.run({ name: "plan", ...request }, bytes, controller.signal);
    setStatus(`Simulated ${run.events.toLocaleString("en")} events in ${((performance.now() - began) / 1000).toFixed(1)} s`);
    return run;
  } catch (error) {
    if (!controller.signal.aborted) showError(error.message);
    return null;
  } finally {
    if (pending === controller) setPending(null);
  }
}

function showRun(run, time, { title, question, choice, replay, notes = [] }) {
  document.title = `${title} · tornpage`;
  $("title").textContent = title;
  $("question").textContent = question;
  $("picker").value = choice;
  $("plan").value = run.plan;
  $("hash").textContent = run.hash;
  $("replay").textContent = replay;
  $("notes").replaceChildren(...[...notes, ...run.notes].map((note) => html("li", {}, note)));
  $("lesson").hidden = $("result").hidden = !lesson;
  $("runs").hidden = !lesson || lesson.runs.length < 2;
  $("error").hidden = true;
  player.load(run);
  player.seek(time);
}

// A run opens at a moment when the cluster is at work.
const startOf = (run) => run.commits[Math.floor(run.commits.length / 10)]?.at ?? 0;
const addressOf = (state) => `#${new URLSearchParams(state)}`;
const scenarioAddress = (name) => addressOf({ plan: `tornpage plan 1\nscenario ${name} think=10ms\nseed 1\n` });

// openPlan simulates and shows a plan or bundle. An edit adds a history entry, so that Back undoes it.
async function openPlan(input, { time, request, edit = true } = {}) {
  const run = await simulate(input, request);
  if (!run) return;
  lesson = null;
  const failed = run.verdicts.filter((verdict) => verdict.result !== "holds");
  showRun(run, time ?? startOf(run), {
    title: run.scenario, question: run.about, choice: scenarioAddress(run.scenario), replay: "tornpage replay playground.plan",
    notes: failed.slice(0, 1).map(({ check, result, what }) => `✗ The ${check} check is ${result}: ${what}`),
  });
  if (edit) history.pushState(null, "", addressOf({ plan: run.plan, at: player.time }));
}

// openStep shows a step of a lesson, by default in the run that the step is about.
async function openStep(next, number, runIndex) {
  number = clamp(number, 0, next.steps.length);
  const step = next.steps[number - 1];
  runIndex ??= step?.run ?? 0;
  const { plan, hash, replay } = next.runs[runIndex];
  if (pending) cancel();
  const run = lessonRuns.get(plan) ?? (await simulate(plan));
  if (!run) return;
  lessonRuns.set(plan, run);
  if (lesson !== next) showLesson(next);
  stepNumber = number;
  $("step-number").textContent = step ? `${number} / ${lesson.steps.length}` : "Predict";
  $("step-text").textContent = step?.text ?? "Make a prediction, then go through the steps or press Play.";
  $("takeaway").parentElement.style.visibility = step ? "" : "hidden"; // it would give the prediction away
  $("previous-step").ariaDisabled = number === 0;
  $("next-step").ariaDisabled = number === lesson.steps.length;
  [...$("runs").children].forEach((button, i) => (button.ariaPressed = i === runIndex));
  showRun(run, step?.at_ns ?? startOf(run), {
    title: lesson.title, question: lesson.question, choice: addressOf({ demo: lesson.name }), replay,
    notes: run.hash === hash ? [] : ["This run differs from the one that the text describes. Rebuild tornpage from the checkout and run tornpage play again."],
  });
  history.replaceState(null, "", addressOf({ demo: lesson.name, step: number }));
}

function showLesson(next) {
  lesson = next;
  $("figure-title").textContent = lesson.figure.title;
  $("takeaway").textContent = lesson.takeaway;
  drawFigure($("figure"), lesson.figure);
  $("runs").replaceChildren(...lesson.runs.map(({ label }, i) => {
    const button = html("button", {}, label);
    button.onclick = () => openStep(lesson, lesson.steps.findIndex((step) => step.run === i) + 1, i);
    return button;
  }));
}

function openAddress() {
  const state = new URLSearchParams(location.hash.slice(1));
  const integer = (name) => (/^\d+$/.test(state.get(name)) ? Number(state.get(name)) : undefined);
  $("fault").close();
  if (simulator && state.has("plan")) {
    $("plan").value = state.get("plan"); // editable even if it does not run
    return openPlan(state.get("plan"), { time: integer("at"), edit: false });
  }
  const name = state.get("demo") ?? (simulator ? "quorum-loss" : page.lessons[0].name);
  const found = page.lessons.find((candidate) => candidate.name === name);
  if (found) openStep(found, integer("step") ?? 0);
  else showError(`No demo is named "${name}". Available: ${page.lessons.map((l) => l.name).join(", ")}.`);
}

function openFile(file) {
  if (file.size > MAX_INPUT_MIB * 2 ** 20) showError(`${file.name} is larger than ${MAX_INPUT_MIB} MiB. Open only its plan.`);
  else openPlan(file, { request: { name: file.name } });
}

function selectTarget(target) {
  if (pending) return;
  player.pause();
  const { run, time } = player;
  openFaultDialog(target, run, time, (addSteps) => openPlan(run.plan, { time, request: { addSteps } }));
}

function cancel() {
  setPending(null);
  setStatus("Cancelled");
}

function moveStep(direction) {
  if (lesson) openStep(lesson, stepNumber + direction);
}

function handleKey(event) {
  if (event.key === "Escape" && pending) return cancel();
  if (!player.run || event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.target.closest(event.key === " " ? "dialog, select, textarea, button, summary" : "dialog, select, textarea")) return;
  const move = (direction) => (event.shiftKey ? player.seek(player.time + (direction * player.end) / 50) : player.step(direction));
  const actions = { " ": () => player.toggle(), arrowleft: () => move(-1), arrowright: () => move(1), n: () => moveStep(1), p: () => moveStep(-1) };
  if (event.target === $("timeline")) Object.assign(actions, { home: () => player.seek(0), end: () => player.seek(player.end) });
  const action = actions[event.key.toLowerCase()];
  if (!action) return;
  event.preventDefault();
  action();
}

function enableEditing() {
  const group = (label, options) => html("optgroup", { label }, ...options);
  $("picker").append(group("Demos", page.lessons.map(({ name, title }) => new Option(`${name}: ${title}`, addressOf({ demo: name })))));
  for (const [design, names] of Map.groupBy(page.scenarios, (name) => name.split("/")[0])) {
    if (design !== "demo") $("picker").append(group(`Design: ${design}`, names.map((name) => new Option(name, scenarioAddress(name)))));
  }
  $("picker").onchange = () => (location.hash = $("picker").value);
  $("cancel").onclick = cancel;
  $("run").onclick = () => openPlan($("plan").value, { time: player.time });
  $("random").onclick = () => openPlan($("plan").value, { request: { nextSeed: true } });
  $("plan").onkeydown = (event) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) $("run").click();
  };
  $("open").onclick = () => $("file").click();
  $("file").onchange = () => {
    if ($("file").files.length) openFile($("file").files[0]);
    $("file").value = "";
  };
  document.ondragover = (event) => event.preventDefault();
  document.ondrop = (event) => {
    if (!event.dataTransfer.files.length) return;
    event.preventDefault();
    openFile(event.dataTransfer.files[0]);
  };
}

for (const button of document.querySelectorAll("[data-download]")) {
  const id = button.dataset.download;
  button.onclick = () => download(`${lesson?.name ?? "playground"}-${id}.svg`, "image/svg+xml", standaloneSVG($(id)));
}
$("save").onclick = () => download(`${lesson?.name ?? "playground"}.plan`, "application/octet-stream", $("plan").value);
$("previous-step").onclick = () => moveStep(-1);
$("next-step").onclick = () => moveStep(1);
$("plan").readOnly = !simulator;
document.addEventListener("keydown", handleKey);
window.addEventListener("hashchange", openAddress);
if (simulator) enableEditing();
openAddress();
