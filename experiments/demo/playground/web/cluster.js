// The cluster diagram: clients on top, then one box per zone with diskless servers above those with disks.

const NODE = { width: 92, height: 48, pitchX: 100, pitchY: 62, tierGap: 56, bottomGap: 24 };
const CLIENT = { width: 50, height: 24, pitchX: 56, pitchY: 30 };
const ZONE = { gap: 6, padding: 3, header: 22, label: 66, tallestTier: 2 };
const LOST_MESSAGE_TIME = MILLISECOND / 2; // how long a message that never arrives is drawn
const MAX_DRAWN_MESSAGES = 300;
// A quorum volume with spares reports each storage node's part in it with this gauge.
const MEMBER_GAUGE = "membership";
const MEMBER_ROLES = ["spare", "being filled", "member"];
const STALE_GAUGE = "stale"; // mirrored.StaleGauge

/**
 * Returns the boxes of zones and the centres of nodes. Zones that do not fit side by side go on further rows.
 * @param {object[]} nodes
 * @param {number} width
 * @param {number} stretch multiplies the vertical gaps
 * @returns {{height: number, zones: object[], centres: Map<object, {x: number, y: number}>}}
 */
function layOutCluster(nodes, width, stretch) {
  const spaced = { ...NODE, pitchY: NODE.height + (NODE.pitchY - NODE.height) * stretch, tierGap: NODE.tierGap * stretch };
  const byZone = (client) => [...Map.groupBy(nodes.filter((n) => n.client === client), (n) => n.zone)];
  const centres = new Map();
  const placeGrid = (members, columns, left, room, top, size) => members.forEach((node, i) => {
    const row = Math.floor(i / columns);
    const inRow = Math.min(columns, members.length - row * columns);
    const pitch = Math.min(room / inRow, 1.5 * size.pitchX);
    centres.set(node, { x: left + room / 2 + ((i % columns) - (inRow - 1) / 2) * pitch, y: top + (row + 0.5) * size.pitchY });
  });

  const zones = [];
  let y = 2;
  for (const [name, members] of byZone(true)) {
    const room = width - 2 * ZONE.label;
    const columns = Math.floor(room / CLIENT.pitchX);
    const height = Math.ceil(members.length / columns) * CLIENT.pitchY + 2 * ZONE.padding;
    placeGrid(members, columns, ZONE.label, room, y + ZONE.padding, CLIENT);
    zones.push({ name, x: 1, y, width: width - 2, height });
    y += height + 3 * ZONE.gap * stretch;
  }

  const servers = byZone(false).sort(([a], [b]) => a.length - b.length || a.localeCompare(b));
  const perRow = Math.max(1, Math.floor((width + ZONE.gap) / (NODE.pitchX + ZONE.padding + ZONE.gap)));
  while (servers.length) {
    const row = servers.splice(0, Math.ceil(servers.length / Math.ceil(servers.length / perRow)));
    const tierOf = (members, withDisks) => members.filter((n) => n.disks.length > 0 === withDisks);

    // A zone with many disks gets a larger share of the width, if there is room, so that it does not make the whole row tall.
    const wanted = row.map(([, members]) => Math.max(1, Math.ceil(tierOf(members, true).length / ZONE.tallestTier)));
    const total = (numbers) => numbers.reduce((a, b) => a + b);
    const shares = total(wanted) <= perRow ? wanted : row.map(() => 1);
    const rooms = shares.map((share) => (share * (width - 2 + ZONE.gap)) / total(shares) - ZONE.gap);
    const columns = rooms.map((room) => Math.max(1, Math.floor(room / NODE.pitchX)));

    const tierHeights = (withDisks) => row.map(([, members], i) => spaced.pitchY * Math.ceil(tierOf(members, withDisks).length / columns[i]));
    const [upper, lower] = [tierHeights(false), tierHeights(true)];
    const gap = total(upper) && total(lower) ? spaced.tierGap : 0;
    const bottom = ZONE.header + gap + Math.max(...row.map((_, i) => upper[i] + lower[i]));
    const height = bottom + (Math.max(...columns) > 1 ? NODE.bottomGap : ZONE.gap);
    let x = 1;
    row.forEach(([name, members], i) => {
      // The disks of all zones begin at one height, unless a zone's other servers need that room.
      const lowerTop = Math.max(bottom - Math.max(...lower), ZONE.header + upper[i] + gap);
      placeGrid(tierOf(members, false), columns[i], x, rooms[i], y + ZONE.header, spaced);
      placeGrid(tierOf(members, true), columns[i], x, rooms[i], y + lowerTop, spaced);
      zones.push({ name, x, y, width: rooms[i], height });
      x += rooms[i] + ZONE.gap;
    });
    y += height + ZONE.gap;
  }
  return { height: y, zones, centres };
}

const sizeOf = (node) => (node.client ? CLIENT : NODE);

/**
 * Returns an SVG path between the edges of two nodes, which goes around the nodes in between.
 * @param {object} a
 * @param {object} b
 * @param {Map<object, {x: number, y: number}>} centres
 * @returns {{d: string, detour?: boolean}}
 */
function route(a, b, centres) {
  const [p, q] = [centres.get(a), centres.get(b)];
  const side = (node, sign) => ({ x: centres.get(node).x + (sign * sizeOf(node).width) / 2, y: centres.get(node).y });
  const end = (node, sign) => ({ x: centres.get(node).x, y: centres.get(node).y + (sign * sizeOf(node).height) / 2 });
  const path = (...points) => `M${points.map(({ x, y }) => `${x} ${y}`).join("L")}`;
  const [across, down] = [Math.sign(q.x - p.x), Math.sign(q.y - p.y)];
  if (!down && [...centres.values()].some(({ x, y }) => y === p.y && (x - p.x) * (x - q.x) < 0)) {
    const [from, to] = [end(a, 1), end(b, 1)];
    return { d: `${path(from)}Q${(from.x + to.x) / 2} ${from.y + 32} ${to.x} ${to.y}`, detour: true };
  }
  // A link to a node below another one runs down the gap beside that column.
  const [upper, lower] = down > 0 ? [a, b] : [b, a];
  const [top, bottom] = [centres.get(upper), centres.get(lower)];
  const covering = [...centres.values()].filter(({ x, y }) => x === bottom.x && top.y < y && y < bottom.y);
  if (covering.length && !lower.client) {
    const entry = side(lower, top.x > bottom.x ? 1 : -1);
    const x = entry.x + (top.x > bottom.x ? 7 : -7);
    const points = [end(upper, 1), { x, y: Math.min(...covering.map(({ y }) => y)) - NODE.height / 2 - 6 }, { x, y: entry.y }, entry];
    return { d: path(...(down > 0 ? points : points.reverse())) };
  }
  const stacked = down && (!across || Math.abs(q.y - p.y) > NODE.pitchY || a.client || b.client);
  return { d: stacked ? path(end(a, down), end(b, -down)) : path(side(a, across), side(b, -across)) };
}

// goneAt returns when a message leaves the picture.
const goneAt = ({ at, arrived }) => (arrived === NEVER ? at + LOST_MESSAGE_TIME : arrived);
const linkKey = ({ from, to }) => `${Math.min(from, to)} ${Math.max(from, to)}`;

// activeNodes leaves out processes that take no part in the workload, such as the final audit.
function activeNodes(run) {
  const talking = new Set(run.messages.flatMap((m) => [m.from, m.to]));
  return run.nodes.filter((node, i) => talking.has(i) || node.disks.length);
}

/** @type {(style: string) => (x: number, y: number) => SVGElement} */
const wireSymbol = (style) => (x, y) => svg("g", { class: `link ${style}` }, svg("path", { class: "wire", d: `M${x - 7} ${y}h14` }));
// The kinds of message differ in shape as well as in colour. Each points to the right before it is turned.
const MESSAGE_SHAPES = { request: "M7 0L-6 6V-6z", reply: "M7 0L-5 6L-1 0L-5 -6z", other: "M6 0L1 4H-5V-4H1z" };

/** @type {(kind: string, x: number, y: number, degrees: number) => SVGElement} */
const messageSymbol = (kind, x, y, degrees) =>
  svg("path", { d: MESSAGE_SHAPES[kind], class: `message ${kind}`, transform: `translate(${x} ${y}) rotate(${degrees})` });

const CLUSTER_LEGEND = [
  { label: "request or WAL", symbol: (x, y) => messageSymbol("request", x, y, 0) },
  { label: "reply or acknowledgement", symbol: (x, y) => messageSymbol("reply", x, y, 180) },
  { label: "other message", symbol: (x, y) => messageSymbol("other", x, y, 0) },
  { label: "dropped", symbol: (x, y) => text(x, y + 5, "alert strong middle", "×") },
  { label: "slow link", symbol: wireSymbol("slow") },
  { label: "cut link", symbol: wireSymbol("cut") },
];

/** ClusterView draws a run's topology. */
class ClusterView {
  /**
   * @param {SVGSVGElement} picture
   * @param {object} run
   * @param {number} width
   * @param {object} options
   * @param {(target: object) => void} [options.onSelect] receives the node, link or zone that the user picks
   * @param {string[]} [options.only] the nodes to draw
   * @param {Object<string, string>} [options.notes] replace the status of nodes from the time notesAt
   * @param {number} [options.notesAt]
   * @param {number} [options.since] limits the legend to what happens from then until notesAt, and hides idle detours
   * @param {number} [options.stretch] multiplies the vertical gaps
   */
  constructor(picture, run, width, { onSelect, only, notes = {}, notesAt = 0, since, stretch = 1 }) {
    Object.assign(this, { run, onSelect, notes, notesAt });
    const { height, zones, centres } = layOutCluster(activeNodes(run).filter((node) => only?.includes(node.name) ?? true), width, stretch);
    this.zones = zones.map((zone) => this.createZone(zone));
    this.nodes = [...centres].map(([node, centre]) => this.createNode(node, centre));
    this.sent = run.messages.filter((message) => centres.has(run.nodes[message.from]) && centres.has(run.nodes[message.to]));
    this.links = new Map();
    for (const message of this.sent) {
      if (this.links.has(linkKey(message))) continue;
      this.links.set(linkKey(message), this.createLink(run.nodes[message.from], run.nodes[message.to], centres));
    }
    this.messages = svg("g", { class: "messages" });
    const shapesOf = (parts) => [...parts].map((part) => part.shape);
    this.legendOf = (from, to) => legend(0, height + 12, this.listSymbols(from, to), width);
    const key = since === undefined ? this.legendOf(0, run.end) : this.legendOf(since, notesAt);
    this.legend = svg("g", { class: "symbols" }, ...key.shapes);
    if (since !== undefined) this.links.forEach(({ shape, detour }) => shape.classList.toggle("quiet", Boolean(detour)));
    draw(picture, width, key.bottom + 5, [...shapesOf(this.zones), ...shapesOf(this.links.values()), ...this.zones.map(({ tag }) => tag), this.messages, ...shapesOf(this.nodes), this.legend]);
  }

  /** @type {(from: number, to: number) => void} */
  showLegend(from, to) {
    this.legend.replaceChildren(...this.legendOf(from, to).shapes);
  }

  // listSymbols returns the legend's entries that the picture needs between two times.
  listSymbols(from, to) {
    const moving = this.sent.filter((m) => m.at <= to && from <= goneAt(m));
    const hasFault = (kind) => this.run.faults.some((f) => f.at <= to && from < f.until && f.action.startsWith(kind));
    const kinds = Object.keys(MESSAGE_SHAPES).map((kind) => moving.some((m) => m.arrived !== NEVER && m.kind === kind));
    const needed = [...kinds, moving.some((m) => m.arrived === NEVER), hasFault("link"), hasFault("cut")];
    return CLUSTER_LEGEND.filter((_, i) => needed[i]);
  }

  // Links are not tab stops, as there can be hundreds. A node's dialog offers each of its links.
  selectable(shape, target) {
    if (!this.onSelect) return shape;
    shape.onclick = () => this.onSelect(target);
    shape.onkeydown = (event) => {
      if (event.key !== "Enter" && event.key !== " ") return;
      event.preventDefault();
      this.onSelect(target);
    };
    return update(shape, { role: "button", tabindex: target.peer ? -1 : 0, "data-target": target.label });
  }

  createZone({ name, x, y, width, height }) {
    const label = `zone ${name}`;
    const shape = svg("g", { class: "zone" }, rect(x, y, width, height, "", 9));

    // The label lies above the links, so that a click on it means the zone.
    const tag = svg("g", { class: "zone-label" }, rect(x + 4, y + 3, textWidth(label, 12) + 8, 18, "", 4), text(x + 8, y + 16, "muted", label));
    tag.onclick = () => shape.onclick?.();
    return { label, tag, shape: this.selectable(shape, { label, end: label }) };
  }

  createNode(node, { x, y }) {
    const { width, height } = sizeOf(node);
    const status = text(x, y + 19, "status small middle", "");
    const role = text(x, y + 6, "muted small middle", node.role);
    const [membership, stale] = [MEMBER_GAUGE, STALE_GAUGE].map((name) => this.run.gauges?.find((gauge) => gauge.node === node.name && gauge.name === name)?.values);
    const shape = svg("g", { class: "node" }, rect(x - width / 2, y - height / 2, width, height, "", node.client ? 12 : 6));
    if (node.client) {
      shape.append(text(x, y + 4, "middle", node.name));
    } else {
      shape.classList.add(node.disks.length ? "storage" : "compute");
      const isLong = textWidth(node.name, 14, true) > width - 4;
      shape.append(text(x, y - 8, isLong ? "bold middle" : "strong middle", node.name), role, status);
    }
    return { node, role, membership, stale, status, shape: this.selectable(shape, { label: node.name, end: node.name, node }) };
  }

  createLink(a, b, centres) {
    const { d, detour } = route(a, b, centres);
    const wire = svg("path", { d, class: "wire" });
    const label = [a.name, b.name].sort().join(" ↔ ");
    const shape = svg("g", { class: "link" }, wire, svg("path", { d, class: "target" }));
    return { a, b, wire, detour, shape: this.selectable(withTooltip(shape, label), { label, end: a.name, peer: b.name }) };
  }

  show(time) {
    const faults = this.run.faults.filter((fault) => fault.at <= time && time < fault.until);
    const faultOn = (node) => faults.find((fault) => !fault.peers.length && fault.nodes.includes(node.name));
    // A client also exits when it has finished its work.
    const isDown = (node) => !valueAt(node.up, time) && (!node.client || Boolean(faultOn(node)));
    for (const { node, role, membership, stale, status, shape } of this.nodes) {
      const fault = faultOn(node);
      if (membership) {
        const part = valueAt(membership, Math.max(time, membership[0].at)); // the first members are known once the volume opens
        role.textContent = MEMBER_ROLES[part];
        shape.classList.toggle("spare", MEMBER_ROLES[part] !== "member");
      }
      if (stale) role.textContent = valueAt(stale, time) ? `stale ${node.role}` : node.role;
      shape.classList.toggle("down", isDown(node));
      shape.classList.toggle("impaired", Boolean(fault) && !isDown(node));
      if (this.notes[node.name] && time >= this.notesAt) status.textContent = this.notes[node.name];
      else if (isDown(node)) status.textContent = "× down";
      else if (fault) status.textContent = `${fault.action.split(" ")[0]} fault`;
      else if (valueAt(node.writer, time)) status.textContent = "writer";
      else status.textContent = "";
    }
    for (const { label, shape } of this.zones) shape.classList.toggle("down", faults.some(({ action }) => action === `${label} down`));
    for (const { a, b, shape } of this.links.values()) {
      const affects = (fault, from, to) => fault.nodes.includes(from.name) && fault.peers.includes(to.name);
      const onLink = faults.filter((fault) => affects(fault, a, b) || affects(fault, b, a));
      shape.classList.remove("active");
      shape.classList.toggle("slow", onLink.some((fault) => fault.action.startsWith("link")));
      shape.classList.toggle("cut", onLink.some((fault) => fault.action.startsWith("cut")));
    }
    const inFlight = this.sent.filter((m) => m.at <= time && time <= goneAt(m));
    this.messages.replaceChildren(...inFlight.slice(-MAX_DRAWN_MESSAGES).map((message) => this.drawMessage(message, time)));
  }

  drawMessage(message, time) {
    const link = this.links.get(linkKey(message));
    const lost = message.arrived === NEVER;
    const progress = (time - message.at) / (lost ? 1.5 * LOST_MESSAGE_TIME : Math.max(1, message.arrived - message.at));
    const forward = this.run.nodes[message.from] === link.a;
    const distance = link.wire.getTotalLength() * (forward ? progress : 1 - progress);
    const { x, y } = link.wire.getPointAtLength(distance);
    if (lost) return text(x, y + 5, "alert strong middle", "×");
    link.shape.classList.add("active");
    const [behind, ahead] = (forward ? [-1, 1] : [1, -1]).map((offset) => link.wire.getPointAtLength(Math.max(0, distance + offset)));
    return messageSymbol(message.kind, x, y, (Math.atan2(ahead.y - behind.y, ahead.x - behind.x) * 180) / Math.PI);
  }
}
