"use strict";
// Shows the machines' state after the event that the address names: #event=1184.
const data = JSON.parse(document.getElementById("data").textContent);
const $ = (id) => document.getElementById(id);
let now = 0;

// stateAt plays the changes up to an event. What changed in it is new.
function stateAt(event) {
  const state = new Map();
  for (const c of data.changes || []) {
    if (c.e > event) break;
    const key = c.g + " " + c.n;
    if (c.v) state.set(key, c); else state.delete(key);
  }
  return state;
}

function fill(group, state) {
  const rows = [...state.values()].filter((c) => c.g === group);
  $(group).replaceChildren(...rows.map((c) => {
    const row = document.createElement("div"), name = document.createElement("dt"), value = document.createElement("dd");
    name.textContent = c.n;
    value.textContent = c.v;
    row.className = (c.b ? "ill " : "") + (c.e === now ? "new" : "");
    row.append(name, value);
    return row;
  }));
  if (!rows.length) $(group).textContent = "none";
}

// placeOf is where an event lies in the diagram, between the drawn ones if need be.
function placeOf(event) {
  let before = data.places[0];
  for (const p of data.places) {
    if (p[0] === event) return p[1];
    if (p[0] > event) return before[1] + (p[1] - before[1]) * (event - before[0]) / Math.max(1, p[0] - before[0]);
    before = p;
  }
  return before[1];
}

function show(event) {
  now = event;
  const state = stateAt(event), told = data.told.indexOf(event);
  for (const group of ["process", "fault", "log", "client"]) fill(group, state);
  $("event").textContent = event.toLocaleString("en");
  $("told").textContent = told < 0 ? "" : "(step " + (told + 1) + ")";
  for (const a of document.querySelectorAll(".told > li")) {
    const on = Number(a.firstElementChild.dataset.event) === event;
    a.classList.toggle("on", on);
    if (on) a.firstElementChild.setAttribute("aria-current", "true"); else a.firstElementChild.removeAttribute("aria-current");
  }
  const x = placeOf(event), scroll = document.querySelector(".scroll");
  $("cursor").setAttribute("x", x - 5);
  if (x < scroll.scrollLeft + 40 || x > scroll.scrollLeft + scroll.clientWidth - 40) scroll.scrollLeft = x - scroll.clientWidth / 2;
  mark(event);
}

// mark finds the event in the raw log.
function mark(event) {
  if (!$("raw")) return;
  for (const line of document.querySelectorAll("#lines .on")) line.classList.remove("on");
  let last = null;
  for (const line of $("lines").children) {
    if (Number(line.dataset.e) > event) break;
    last = line;
  }
  if (!last) return;
  last.classList.add("on");
  if ($("raw").open) $("lines").scrollTop = last.offsetTop - $("lines").offsetTop - 60;
}

// go is what clicks and keys do. The address follows, and hears of it later.
function go(event) {
  show(event);
  location.hash = "event=" + event;
}
function step(list, by) {
  const at = list.findIndex((e) => by > 0 ? e > now : e >= now);
  const i = by > 0 ? at : (at < 0 ? list.length : at) - 1;
  go(list[i < 0 ? (by > 0 ? 0 : list.length - 1) : i]);
}
function follow() {
  const m = /^#event=(\d+)$/.exec(location.hash);
  if (m && Number(m[1]) !== now) show(Number(m[1])); else if (!now) show(data.opening || data.told[data.told.length - 1]);
}

if (data.told && data.told.length) {
  const drawn = data.places.map((p) => p[0]);
  addEventListener("hashchange", follow);
  addEventListener("keydown", (e) => {
    if (e.ctrlKey || e.metaKey || e.altKey || /^(INPUT|TEXTAREA)$/.test(e.target.tagName)) return;
    const keys = { n: [data.told, 1], p: [data.told, -1], ArrowRight: [drawn, 1], ArrowLeft: [drawn, -1] };
    if (!keys[e.key]) return;
    e.preventDefault();
    step(...keys[e.key]);
  });
  $("next").addEventListener("click", () => step(data.told, 1));
  $("prev").addEventListener("click", () => step(data.told, -1));
  $("strip").addEventListener("click", (e) => {
    if (e.target.closest("a")) return;
    const x = e.clientX - $("strip").getBoundingClientRect().left;
    go(data.places.reduce((a, b) => Math.abs(b[1] - x) < Math.abs(a[1] - x) ? b : a)[0]);
  });
  follow();
}

for (const b of document.querySelectorAll("[data-copy]")) {
  b.addEventListener("click", () => {
    const text = $(b.dataset.copy), range = document.createRange();
    range.selectNodeContents(text);
    getSelection().removeAllRanges();
    getSelection().addRange(range);
    b.textContent = document.execCommand("copy") ? "Copied" : "Press Ctrl-C";
  });
}

if ($("find")) {
  $("raw").addEventListener("toggle", () => mark(now));
  $("find").addEventListener("input", () => {
    const want = $("find").value.toLowerCase();
    let n = 0;
    for (const line of $("lines").children) {
      line.hidden = !line.textContent.toLowerCase().includes(want);
      if (!line.hidden) n++;
    }
    $("found").textContent = want ? n + " lines" : "";
  });
}

// porcupine measures its texts, which needs a frame that can be seen.
if ($("orders")) {
  const load = () => {
    const frame = $("orders").querySelector("iframe");
    if ($("orders").open && !frame.srcdoc) frame.srcdoc = frame.dataset.page;
  };
  $("orders").addEventListener("toggle", load);
  load();
}
