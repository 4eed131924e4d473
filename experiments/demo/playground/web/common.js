// Helpers for the DOM and for recordings. Text enters the document only as text nodes.

const NEVER = 2 ** 53; // recording.Never
const MILLISECOND = 1e6;
const MIN_WIDTH = 320; // of a picture, which is scaled down in less room

const $ = (id) => document.getElementById(id);
/** @type {() => number} The style sheet enlarges the text in a large window, and the pictures follow it. */
const magnification = () => parseFloat(getComputedStyle(document.documentElement).fontSize) / 16;
/** @type {(picture: string) => number} */
const widthOf = (picture) => Math.max(MIN_WIDTH, $(picture).parentElement.clientWidth / magnification());

function update(element, attributes, ...children) {
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value);
  element.append(...children);
  return element;
}

const html = (tag, ...rest) => update(document.createElement(tag), ...rest);
const svg = (tag, ...rest) => update(document.createElementNS("http://www.w3.org/2000/svg", tag), ...rest);
const text = (x, y, style, content) => svg("text", { x, y, class: style }, content);
const rect = (x, y, width, height, style, rx = 1.5) => svg("rect", { x, y, width, height, rx, class: style });
const line = (x1, y1, x2, y2, style) => svg("line", { x1, y1, x2, y2, class: style });
const withTooltip = (element, tooltip) => update(element, {}, svg("title", {}, tooltip));

function draw(picture, width, height, shapes) {
  picture.setAttribute("viewBox", `0 0 ${width} ${height}`);
  picture.replaceChildren(...shapes);
}

const ruler = document.createElement("canvas").getContext("2d");

/**
 * Measures text in the font of the pictures.
 * @param {string} content
 * @param {number} size in pixels
 * @param {boolean} [bold]
 * @returns {number}
 */
function textWidth(content, size, bold = false) {
  ruler.font = `${bold ? 700 : 400} ${size}px Arial, "Liberation Sans", Helvetica, sans-serif`;
  return ruler.measureText(content).width;
}

/**
 * Breaks text into lines at spaces.
 * @param {string} content
 * @param {number} width
 * @param {number} size of the font, in pixels
 * @returns {string[]}
 */
function wrap(content, width, size) {
  const lines = [];
  for (const word of content.split(" ")) {
    if (lines.length && textWidth(`${lines.at(-1)} ${word}`, size) <= width) lines.push(`${lines.pop()} ${word}`);
    else lines.push(word);
  }
  return lines;
}

/**
 * Lays out a legend from a baseline, on as many lines as it needs.
 * @param {number} left
 * @param {number} y
 * @param {{label: string, tone?: string, symbol?: (x: number, y: number) => SVGElement}[]} states
 * @param {number} right
 * @returns {{shapes: SVGElement[], bottom: number}} bottom is the last baseline
 */
function legend(left, y, states, right) {
  let x = left;
  const shapes = states.flatMap(({ label, tone, symbol }) => {
    const width = 18 + textWidth(label, 11);
    if (x > left && x + width > right) [x, y] = [left, y + 17];
    const entry = [symbol?.(x + 7, y - 4) ?? rect(x + 3, y - 10, 10, 12, tone), text(x + 18, y, "muted small", label)];
    x += width + 12;
    return entry;
  });
  return { shapes, bottom: y };
}

/** @type {(state: object) => string} */
const addressOf = (state) => `#${new URLSearchParams(state)}`;
/** @param {string} address is opened even if it is the present one, as it is after its run was cancelled or has failed */
const visit = (address) => (address === location.hash ? openAddress() : (location.hash = address));
const clamp = (value, low, high) => Math.max(low, Math.min(value, high));
const formatNumber = (value) => String(value >= 100 ? Math.round(value) : Number(value.toPrecision(3)));
const formatTime = (ns) => `${formatNumber(ns / MILLISECOND)} ms`;
/** @type {(string: string) => string} */
const capitalize = (string) => string.charAt(0).toUpperCase() + string.slice(1);
const truncate = (string, length) => (string.length > length ? `${string.slice(0, length - 1)}…` : string);

/** @type {(string: string, count: number) => string} */
const firstWords = (string, count) => string.replace(new RegExp(`^((?:\\S+\\s+){${count - 1}}\\S+)\\s+\\S.*`, "s"), "$1…");

// countUntil returns how many items of a list in time order are at or before a time.
function countUntil(items, time) {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (items[middle].at <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}

const valueAt = (series, time) => series[countUntil(series, time) - 1]?.value ?? 0;

// normalize replaces the nulls that Go writes for empty lists.
function normalize(run) {
  const fill = (object) => Object.keys(object).forEach((key) => (object[key] ??= []));
  fill(run);
  [...run.nodes, ...run.faults, ...run.verdicts].forEach(fill);
  return run;
}

/** @type {(kind: "localStorage"|"sessionStorage") => Object<string, string>} */
function openStorage(kind) {
  try {
    return window[kind] ?? {};
  } catch {
    return {}; // the browser's settings forbid storage
  }
}

function download(name, type, content) {
  const url = URL.createObjectURL(new Blob([content], { type }));
  html("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}

// standaloneSVG copies computed styles into attributes, which slide editors understand.
function standaloneSVG(picture) {
  const properties = ["fill", "stroke", "stroke-width", "stroke-dasharray"];
  const textProperties = ["fill", "font-family", "font-size", "font-weight", "text-anchor"];
  const copy = picture.cloneNode(true);
  const copies = copy.querySelectorAll("*");
  picture.querySelectorAll("*").forEach((original, i) => {
    const style = getComputedStyle(original);
    for (const name of original.tagName === "text" ? textProperties : properties) {
      copies[i].setAttribute(name, style.getPropertyValue(name));
    }
  });
  copy.querySelectorAll(".target").forEach((clickArea) => clickArea.remove());
  const { width, height } = picture.viewBox.baseVal;
  copy.prepend(svg("rect", { width, height, fill: getComputedStyle(picture.closest("figure")).backgroundColor }));
  return new XMLSerializer().serializeToString(update(copy, { width, height }));
}
