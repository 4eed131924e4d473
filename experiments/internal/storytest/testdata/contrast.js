// Lists the texts whose contrast with what they stand on is below 4.5 to 1
// (WCAG 2.1, 1.4.3).
(() => {
  const parse = (c) => { const n = c.match(/[\d.]+/g).map(Number); return n.length < 4 ? [...n, 1] : n; };
  const over = (top, below) => below.map((b, i) => i === 3 ? 1 : top[i] * top[3] + b * (1 - top[3]));
  const light = (c) => {
    const [r, g, b] = c.map((v) => { v /= 255; return v <= 0.03928 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4; });
    return 0.2126 * r + 0.7152 * g + 0.0722 * b;
  };
  const ratio = (a, b) => { const [x, y] = [light(a), light(b)].sort((p, q) => q - p); return (x + 0.05) / (y + 0.05); };
  const paper = parse(getComputedStyle(document.body).backgroundColor);
  // ground is the colour behind an element: of its ancestors, and of the first shape beside it.
  const ground = (el) => {
    const layers = [];
    for (let e = el; e; e = e.parentElement) {
      const style = getComputedStyle(e);
      if (e instanceof SVGElement && !(e instanceof SVGSVGElement)) {
        const shape = e.tagName === "text" && e.parentElement.querySelector(":scope > rect, :scope > path");
        if (shape && getComputedStyle(shape).fill !== "none") layers.push(parse(getComputedStyle(shape).fill));
      } else layers.push(parse(style.backgroundColor));
    }
    return layers.reverse().reduce((below, top) => over(top, below), paper);
  };
  const poor = [];
  for (const el of document.querySelectorAll("body *")) {
    const own = [...el.childNodes].some((n) => n.nodeType === 3 && n.textContent.trim());
    if (!own || !el.getClientRects().length || /^(SCRIPT|STYLE|OPTION|title)$/.test(el.tagName)) continue;
    const style = getComputedStyle(el), svg = el instanceof SVGElement;
    const below = ground(el), ink = over(parse(svg ? style.fill : style.color), below);
    const r = ratio(ink, below);
    if (r < 4.5) poor.push(`${r.toFixed(2)} ${el.tagName}.${el.getAttribute("class")} "${el.textContent.trim().slice(0, 40)}" ${ink.map(Math.round)} on ${below.map(Math.round)}`);
  }
  return [...new Set(poor)].slice(0, 20);
})()
