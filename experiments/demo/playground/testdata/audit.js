// Checks that the browser tests run inside the viewer. Each returns a list of problems.

/** @type {(inner: DOMRect, outer: DOMRect) => boolean} */
const inside = (inner, outer) => inner.left >= outer.left - 1 && inner.right <= outer.right + 1 && inner.top >= outer.top - 2 && inner.bottom <= outer.bottom + 2;

/** @returns {string[]} whatever overflows the window, and labels that are cut off, tiny or on top of each other */
function auditLayout() {
  const problems = [];
  if (document.documentElement.scrollWidth > innerWidth) problems.push("the document scrolls sideways");
  for (const picture of document.querySelectorAll("svg")) {
    if (!picture.checkVisibility()) continue;
    const labels = [...picture.querySelectorAll("text")].filter((label) => label.textContent.length > 1).map((label) => [label, label.getBoundingClientRect()]);
    const frame = picture.getBoundingClientRect();
    labels.forEach(([label, box], i) => {
      const report = (what) => problems.push(`"${label.textContent}" in #${picture.id} ${what}`);
      if (!inside(box, label.closest(".node")?.firstChild.getBoundingClientRect() ?? frame)) report("is cut off");
      if (parseFloat(getComputedStyle(label).fontSize) * label.getScreenCTM().a < 9) report("is smaller than 9 pixels");
      const overlaps = ([, other]) => box.left < other.right - 1 && other.left < box.right - 1 && Math.abs(box.bottom - other.bottom) < box.height / 2;
      if (labels.slice(i + 1).some(overlaps)) report("overlaps another label");
    });
    for (const zone of picture.querySelectorAll(".zone, .node")) {
      if (!inside(zone.getBoundingClientRect(), frame)) problems.push(`${zone.textContent} is cut off`);
    }
  }
  return problems;
}

/** @returns {Promise<string[]>} the panels that are not in view, too much prose, and the problems of the layout */
async function auditOneScreen() {
  await new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve))); // a resized window is redrawn by then
  const screen = new DOMRect(0, 0, innerWidth, innerHeight);
  const isInView = (element) => element.checkVisibility() && inside(element.getBoundingClientRect(), screen);
  const problems = ["statement", "cluster", "wal", "timeline"].filter((id) => !isInView(document.getElementById(id))).map((id) => `#${id} is not in view`);

  const prose = [...document.querySelectorAll("h1, p, li, .invitation")].filter((text) => text.checkVisibility() && text.getBoundingClientRect().top < innerHeight);
  const words = prose.flatMap((text) => text.textContent.match(/\S+/g) ?? []).length;
  if (words > 150) problems.push(`the screen has ${words} words of prose`);
  return [...problems, ...auditLayout()];
}

/** @returns {Promise<string[]>} the problems of every step of a demo, which it visits by keyboard */
async function auditLesson() {
  const byId = (id) => document.getElementById(id);
  const { question, terms, steps, takeaway } = JSON.parse(byId("data").textContent).lessons[0];
  const press = async (key) => {
    document.body.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true }));
    await new Promise((resolve) => setTimeout(resolve));
  };
  const problems = [];
  const check = (ok, what) => ok || problems.push(`step ${byId("step-number").textContent}: ${what}`);
  const checkScreen = (sentence) => {
    check(byId("step-text").textContent.replaceAll("\u00a0", " ") === sentence, `does not say "${sentence}"`);
    const firstScreen = new DOMRect(0, 0, innerWidth, innerHeight);
    for (const id of ["step-text", "picture", "next-step"]) check(inside(byId(id).getBoundingClientRect(), firstScreen), `#${id} is not on the first screen`);
    check([...document.querySelectorAll("svg")].filter((picture) => picture.checkVisibility()).length === 1, "does not show exactly one figure");
    const drawn = byId("picture").viewBox.baseVal.height * byId("picture").getScreenCTM().a;
    check(innerWidth > 600 || drawn > byId("canvas").clientHeight / 3, "leaves most of a phone's panel empty");
    auditLayout().forEach((problem) => check(false, problem));
  };
  check(byId("step-text").textContent.replaceAll("\u00a0", " ") === question, "does not open with the question");
  check(terms.every((term) => byId("terms").innerText.includes(term.definition)), "does not define its terms");
  await press("ArrowRight");
  for (const [i, { text, prediction }] of steps.entries()) {
    checkScreen(text);
    await press("ArrowRight");
    if (!prediction) continue;
    await press("n"); // must have no effect
    checkScreen(prediction.question);
    check(!byId("explore").checkVisibility(), "offers Explore");
    for (const later of [...steps.slice(i + 1).map((step) => step.text), takeaway]) check(!document.body.innerText.replaceAll("\u00a0", " ").includes(later), `shows "${later}"`);
    await press(String(prediction.answer + 1));
    check(byId("feedback").textContent.startsWith("✓"), "does not confirm the right answer");
  }
  checkScreen(takeaway);
  byId("explore").querySelector("summary").click();
  while (!byId("cluster").children.length) await new Promise((resolve) => setTimeout(resolve, 10));
  return [...problems, ...auditLayout()];
}
