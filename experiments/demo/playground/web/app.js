// Navigation and controls. The address holds the state: #demo=NAME&step=N&answers=LIST,
// #plan=TEXT&at=NANOSECONDS&server=NAME&page=RELATION/BLOCK&step=N, #tradeoff=fpw with the sliders,
// #course=N&step=N&answers=LIST, or a WriteAddress.

const MAX_INPUT_MIB = 64;
const NOTE_WORDS = 30; // above the panels; the checks list the notes in full

const page = JSON.parse($("data").textContent);
const simulator = page.worker ? new Simulator(page.worker, page.scenarios, setStatus) : null;
const player = new Player(simulator && selectTarget);
const edits = simulator ? openStorage("sessionStorage") : {}; // by the text of a plan, its edited text that has not been run
const inspector = (player.inspector = simulator && new Inspector(player, inspect));
const lessonRuns = new Map(page.recordings?.map((run) => [run.plan, normalize(run)])); // by plan text
const tradeoff = page.tradeoff && new TradeoffPage(page.tradeoff, predict);
/** @type {?Stage} null unless a demo is shown */
let stage = null;
let pending = null; // the AbortController of the simulation in progress
let addressedPlan = null; // the text of the plan in the address, once its run is shown
let shownChoice = ""; // the picker's entry for the screen
let shownPlan = "";
let addressTimer;
let reruns = null; // the AbortController of the search for causes

function setStatus(message) {
  $("status").textContent = message;
}

function setPending(controller) {
  pending?.abort();
  pending = controller;
  $("cancel").hidden = $("progress").hidden = !pending;
  document.querySelector("main").ariaBusy = Boolean(pending);
  if (!pending) $("picker").value = shownChoice; // an entry that did not open can be chosen again
}

/** @type {(message: string, isAboutEditor?: boolean) => void} */
function showError(message, isAboutEditor) {
  setStatus("");
  $(isAboutEditor ? "plan" : "course").before($("error"));
  $("error").textContent = truncate(message, 2000);
  $("error").hidden = false;
  (isAboutEditor ? $("plan").parentElement : $("error")).scrollIntoView({ block: "nearest" });
}

/**
 * Sends a request to the worker, and cancels the one before.
 * @param {string|Blob} input a plan or bundle
 * @param {object} request a simulate.Request; with isFromEditor, an error is shown beside the plan's text
 * @returns {Promise<?object>} a simulate.Response, or null if the request failed or was cancelled
 */
async function ask(input, { isFromEditor, ...request }) {
  const controller = new AbortController();
  setPending(controller);
  player.pause();
  $("error").hidden = true;
  try {
    const bytes = new Uint8Array(await new Blob([input]).arrayBuffer());
    return await simulator.run({ name: "plan", ...request }, bytes, controller.signal);
  } catch (error) {
    if (!controller.signal.aborted) showError(error.message, isFromEditor);
    return null;
  } finally {
    if (pending === controller) setPending(null);
  }
}

// simulate returns a recording, or null if the run failed or was cancelled.
async function simulate(input, request = {}) {
  const began = performance.now();
  const run = (await ask(input, request))?.recording;
  if (!run) return null;
  setStatus(`Simulated ${run.events.toLocaleString("en")} events in ${((performance.now() - began) / 1000).toFixed(1)} s`);
  return normalize(run);
}

/**
 * @param {Sliders} sliders
 * @returns {Promise<?TradeoffRow[]>}
 */
async function predict(sliders) {
  const response = await ask("", { tradeoff: sliders });
  if (response) setStatus("");
  return response?.tradeoff ?? null;
}

/** @type {(machine: string, page?: string) => Promise<?Inspection>} */
async function inspect(machine, page) {
  const began = performance.now();
  const response = !pending && (await ask(player.run.plan, { inspect: { machine, page } }));
  if (response) setStatus(`Inspected in ${((performance.now() - began) / 1000).toFixed(1)} s`);
  return response?.inspection;
}

/** @param {object} run is already shown, and gets its causes when the reruns end */
async function addCauses(run) {
  const { signal } = (reruns = new AbortController());
  $("reruns").textContent = "Rerunning to find causes…";
  try {
    const { recording } = await simulator.runInBackground({ tell: true, causes: true }, new TextEncoder().encode(run.plan), signal);
    player.story.load(recording.story ?? [], player.story.opened);
    player.showSpan(...player.span);
    $("reruns").textContent = "";
  } catch (error) {
    if (!signal.aborted) $("reruns").textContent = $("reruns").title = `No causes were found. ${error.message}`;
  }
}

/** Puts the moment and the selection into the address. It waits a little, because browsers refuse frequent changes. */
function updateAddress() {
  const { hash } = location;
  clearTimeout(addressTimer);
  addressTimer = setTimeout(() => {
    if (!addressedPlan || pending || hash !== location.hash) return;
    const selected = Object.entries(inspector.selection).filter(([, value]) => value);
    history.replaceState(null, "", addressOf([["plan", addressedPlan], ["at", player.time], ...selected]));
  }, 100);
}

/** @param {{at?: number} & Selection} place is shown in the inspector, which takes the keyboard's focus */
async function openInspector({ at = player.time, server, page, step }) {
  player.seek(at);
  await inspector.select({ server, page, step });
  $(inspector.found.pages ? "pages" : "server").focus({ preventScroll: true });
  $("state-panel").scrollIntoView({ block: "nearest" });
}

/**
 * Switches between the three kinds of screen.
 * @param {"demo"|"plan"|"tradeoff"} mode
 * @param {{title: string, about?: string, choice: string, notes?: string[], source?: string, fix?: {label: string, plan: string}}} heading
 *   choice is the picker's entry, and fix is a button that opens another plan
 */
function showScreen(mode, { title, about = "", choice, notes = [], source, fix }) {
  addressedPlan = null;
  reruns?.abort();
  $("reruns").textContent = "";
  if (mode !== "demo") stage = null;
  if (mode !== document.body.dataset.mode) $("explore").open = mode === "plan";
  document.body.dataset.mode = mode;
  document.title = `${title} · tornpage`;
  $("title").textContent = title;
  $("about").textContent = about;
  if (source) $("source").href = source;
  else $("source").removeAttribute("href");
  $("fix").textContent = fix?.label ?? "";
  $("fix").onclick = () => visit(addressOf({ plan: fix.plan }));
  $("picker").value = shownChoice = choice;
  $("incident").value = ""; // the heading names the incident
  $("notes").replaceChildren(...notes.map((note) => html("li", {}, note)));
  $("error").hidden = true;
  $("lesson").hidden = mode !== "demo";
  $("tradeoff").hidden = mode !== "tradeoff";
  $("explore").hidden = mode === "tradeoff" || Boolean(stage?.locked);
  $("unlock").hidden = !stage?.locked;
  for (const control of document.querySelectorAll("#course, #cut-power, .switch")) control.hidden = true;
  $("runs").hidden = !stage || stage.lesson.runs.length < 2;
}

/** @param {string} plan goes into the editor, unless it has edits. Those stay with it until they are run or discarded. */
function showPlan(plan) {
  shownPlan = plan;
  if (edits[plan] === plan) delete edits[plan];
  const text = edits[plan] ?? plan;
  if ($("plan").value !== text) $("plan").value = text; // during typing, that would clear the undo history
  $("draft").hidden = text === plan;
}

/** @param {string} text */
function editPlan(text) {
  edits[shownPlan] = text;
  if (text === shownPlan) $("error").hidden = true;
  showPlan(shownPlan);
}

/**
 * Fills the panels behind Explore.
 * @param {object} run
 * @param {number} time
 * @param {string} replay a shell command
 */
function showRun(run, time, replay) {
  showPlan(run.plan);
  $("hash").textContent = run.hash;
  $("replay").textContent = replay;
  player.load(run, time);
  player.seek(time);
}

// A run opens at a moment when the cluster is at work.
const startOf = (run) => run.commits[Math.floor(run.commits.length / 10)]?.at ?? 0;
const TRADEOFF = { title: "What torn-page protection costs", choice: addressOf({ tradeoff: "fpw" }) };
const menu = simulator && new Menu(page.scenarios, page.incidents ?? [], page.lessons, TRADEOFF);

// openPlan simulates and shows a plan or bundle. An edit adds a history entry, so that Back undoes it.
async function openPlan(input, { time, selection, request, edit = true } = {}) {
  const isFromEditor = input === $("plan").value && !request?.addSteps && !request?.set;
  const incident = request?.addSteps || request?.set || request?.nextSeed ? undefined : menu.incidentHeading(String(input));
  const unfixed = incident?.before && (await simulate(incident.before, { tell: true }));
  const run = unfixed === null ? null : await simulate(input, { ...request, tell: true, isFromEditor });
  if (!run && !edit && !pending) $("viewer").hidden = true; // the run before must not pass for that of the address
  if (!run) return;
  if (input === edits[shownPlan]) delete edits[shownPlan];
  if (edits[shownPlan] && (request?.addSteps || request?.set)) edits[run.plan] = edits[shownPlan];
  scrollTo({ top: 0, behavior: "instant" });
  showScreen("plan", {
    title: run.scenario, about: `${capitalize(run.about).replace("; ", ". Workload: ")}.`, choice: menu.addressOf(designOf(run.scenario)),
    notes: run.notes.length ? [firstWords(run.notes.join(" "), NOTE_WORDS)] : [], ...incident,
  });
  menu.showWorkloads(run.scenario);
  showSwitches(run, (set) => openPlan(run.plan, { time: player.time, selection: inspector.selection, request: { set } }));

  // Without a moment, a run opens where its trouble begins. An incident opens in the middle of its decisive statement.
  const [own, before] = [run, unfixed].map((one) => one?.story.find(({ kind }) => kind === incident?.decisive));
  const decisive = own ?? before;
  player.story.incident = { decisive: incident?.decisive, before };
  if (decisive) time ??= Math.max((decisive.at + (decisive.until || decisive.at)) / 2, own ? 0 : startOf(run));
  const failure = run.story.find(({ kind }) => kind === "headline");
  if (failure || run.faults.length) addCauses(run);
  showRun(run, time ?? (run.faults[0] ?? failure)?.at ?? startOf(run), "tornpage replay playground.plan");
  addressedPlan = incident ? input : run.plan;
  if (edit) history.pushState(null, "", addressOf({ plan: addressedPlan, at: player.time }));
  if ($("plan").parentElement.contains(document.activeElement)) $("timeline").focus({ preventScroll: true });

  const { tear } = player.story;
  const isTornByNewFault = request?.addSteps && Math.abs(tear?.at - time) < MILLISECOND;
  if (selection?.server) await openInspector(selection);
  else if (isTornByNewFault) await openInspector(tear);
}

/**
 * Shows a frame of a demo, or the first open prediction before it.
 * @param {Stage} next
 * @param {number} index
 */
async function openFrame(next, index) {
  index = clamp(index, 0, next.limit);
  const { lesson } = next;
  const { plan, hash } = lesson.runs[next.frames[index].step.run];
  if (pending) cancel();
  const needsRun = !(next instanceof CourseStage); // the course's pictures are complete without a recording
  const run = needsRun ? lessonRuns.get(plan) ?? (await simulate(plan)) : { hash, notes: [] };
  if (!run) return;
  if (needsRun) lessonRuns.set(plan, run);
  if (stage !== next) {
    cancelAnimationFrame(stage?.animation);
    $("explore").open = false;
    $("runs").replaceChildren(...lesson.runs.map(({ label }, i) => Object.assign(html("button", {}, label), { onclick: () => exploreRun(i) })));
  }
  const isNewStep = stage === next && index !== stage.index; // the browser's Back button then returns to the step before
  stage = next;
  showScreen("demo", {
    title: lesson.title, choice: lesson.choice ?? addressOf({ demo: lesson.name }),
    notes: run.hash === hash ? run.notes : ["This run differs from the one that the text describes. Rebuild tornpage from the checkout and run tornpage play again."],
  });
  stage.show(index, run);
  history[isNewStep ? "pushState" : "replaceState"](null, "", addressOf(stage.address));
  exploreRun();
}

/**
 * Shows a run of the demo behind Explore, if that is open.
 * @param {number} [index] by default the run of the step, at its moment
 */
async function exploreRun(index) {
  if (!stage || !$("explore").open) return player.pause();
  const { step } = stage.frames[stage.index];
  index ??= step.run;
  const { plan, replay } = stage.lesson.runs[index];
  const run = lessonRuns.get(plan) ?? (await simulate(plan));
  if (!run) return;
  lessonRuns.set(plan, run);
  [...$("runs").children].forEach((button, i) => (button.ariaPressed = i === index));
  showRun(run, index === step.run ? step.at_ns : startOf(run), replay);
}

function openAddress() {
  if (menu && !location.hash) history.replaceState(null, "", addressOf({ course: 1 }));
  const state = new URLSearchParams(location.hash.slice(1));
  const integer = (name) => (/^\d+$/.test(state.get(name)) ? Number(state.get(name)) : undefined);
  const answers = state.get("answers")?.match(/-?\d+/g)?.map(Number) ?? [];
  $("fault").close();
  $("quorum").close();
  if (tradeoff && state.has("tradeoff")) {
    showScreen("tradeoff", TRADEOFF);
    return tradeoff.open(state);
  }
  if (simulator && state.has("course")) return new CourseStage(clamp(integer("course") ?? 1, 1, page.course.length), answers).open((integer("step") ?? 1) - 1);
  if (simulator && state.has("plan") && state.has("follow")) {
    return openWrite({ ...Object.fromEntries(state), follow: integer("follow") ?? 0, step: integer("step"), stop: integer("stop") });
  }
  if (simulator && state.has("plan")) {
    showScreen("plan", { title: "Plan", choice: "" });
    showPlan(state.get("plan")); // editable even if it does not run
    const selection = { server: state.get("server"), page: state.get("page"), step: integer("step") };
    return openPlan(state.get("plan"), { time: integer("at"), selection, edit: false });
  }
  const name = state.get("demo") ?? page.lessons[0].name;
  const found = page.lessons.find((candidate) => candidate.name === name);
  if (!found) return showError(`No demo is named "${name}". Available: ${page.lessons.map((l) => l.name).join(", ")}.`);
  const next = new Stage(found, answers, (index) => openFrame(next, index));
  openFrame(next, (integer("step") ?? 1) - 1);
}

function openFile(file) {
  if (file.size > MAX_INPUT_MIB * 2 ** 20) showError(`${file.name} is larger than ${MAX_INPUT_MIB} MiB. Open only its plan.`);
  else openPlan(file, { request: { name: file.name } });
}

function selectTarget(target) {
  if (pending) return;
  player.pause();
  const { run, time } = player;
  const selection = target.node?.client === false ? { server: target.node.name, page: inspector.selection.page } : inspector.selection;
  const rerun = (addSteps) => openPlan(run.plan, { time, selection: player.inspecting ? selection : {}, request: { addSteps } });
  openFaultDialog(target, run, time, rerun, () => openInspector(selection));
}

function cancel() {
  setPending(null);
  setStatus("Cancelled");
}

function moveStep(direction) {
  if (stage?.onward && stage.index + direction === stage.frames.length) return stage.onward.click();
  if (stage && stage.index + direction >= 0 && stage.index + direction <= stage.limit) openFrame(stage, stage.index + direction);
}

// The arrows and Space move through a demo's steps, or through the run once Explore is open.
function handleKey(event) {
  if (event.key === "Escape" && pending) return cancel();
  if (event.defaultPrevented || event.ctrlKey || event.metaKey || event.altKey) return;
  const button = {
    "[": "page-back", "]": "page-forward", "+": "zoom-in", "=": "zoom-in", "-": "zoom-out", 0: "zoom-all",
    n: "next-statement", p: "previous-statement", escape: "close-inspector", f: "follow", c: "cut-power",
  }[event.key.toLowerCase()];
  const isTyping = event.target.closest(/^[a-z]$/i.test(event.key) ? "dialog, textarea, select" : "dialog, textarea");
  if (button && $(button).checkVisibility() && !isTyping) return $(button).click();
  if (event.target.closest(event.key === " " ? "dialog, select, textarea, button, summary, input" : "dialog, select, textarea")) return;
  const [next, previous] = [() => moveStep(1), () => moveStep(-1)];
  const move = (direction) => (event.shiftKey ? player.seek(player.time + (direction * (player.span[1] - player.span[0])) / 50) : player.step(direction));
  const actions = {};
  if (stage) Object.assign(actions, { n: next, p: previous, arrowright: next, arrowleft: previous, " ": next });
  if (stage && /^[1-9]$/.test(event.key)) actions[event.key] = () => stage.answer(event.key - 1);
  if (player.run && $("explore").open) Object.assign(actions, { " ": () => player.toggle(), arrowleft: () => move(-1), arrowright: () => move(1) });
  if (event.target === $("timeline")) Object.assign(actions, { home: () => player.seek(0), end: () => player.seek(player.end) });
  const action = actions[event.key.toLowerCase()];
  if (!action) return;
  event.preventDefault();
  action();
}

function enableEditing() {
  enableFollowing();
  player.onPause = updateAddress;
  $("statement-page").onclick = () => openInspector(player.story.withPage);
  $("close-inspector").onclick = () => openInspector({});
  $("cancel").onclick = cancel;
  const typedPlan = () => ($("plan").value === shownPlan && addressedPlan) || $("plan").value; // an incident is known by its address
  $("run").onclick = () => openPlan(typedPlan(), { time: player.time, selection: inspector.selection });
  $("random").onclick = () => openPlan($("plan").value, { request: { nextSeed: true } });
  $("plan").oninput = () => editPlan($("plan").value);
  $("discard").onclick = () => editPlan(shownPlan);
  $("plan").onkeydown = (event) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) $("run").click();
  };
  $("open").onclick = () => $("file").click();
  $("file").onchange = () => {
    if ($("file").files.length) openFile($("file").files[0]);
    $("file").value = "";
  };
  document.addEventListener("click", ({ target }) => target.closest('a[href^="#"]')?.hash === location.hash && openAddress()); // as in visit
  document.ondragover = (event) => event.preventDefault();
  document.ondrop = (event) => {
    if (!event.dataTransfer.files.length) return;
    event.preventDefault();
    openFile(event.dataTransfer.files[0]);
  };
}

for (const button of document.querySelectorAll("[data-download]")) {
  const id = button.dataset.download;
  button.onclick = () => download(`${stage?.lesson.name ?? "playground"}-${id}.svg`, "image/svg+xml", standaloneSVG($(id)));
}
$("save").onclick = () => download(`${stage?.lesson.name ?? "playground"}.plan`, "application/octet-stream", $("plan").value);
$("previous-step").onclick = () => moveStep(-1);
$("next-step").onclick = () => moveStep(1);
$("again").onclick = () => stage.draw(true);
$("explore").ontoggle = () => exploreRun();
$("unlock").onclick = async () => {
  stage.skipPredictions();
  $("explore").open = true;
  await openFrame(stage, stage.index);
  $("explore").querySelector("summary").focus();
};
window.onresize = () => {
  stage?.draw(false);
  if (player.run && $("explore").open) player.layOut();
};
$("plan").readOnly = !simulator;
document.addEventListener("keydown", handleKey);
window.addEventListener("hashchange", openAddress);
if (simulator) enableEditing();
openAddress();
