// The trade-off page. Go computes every figure (package tradeoff); this file only draws them.

/** @typedef {{data: number, checkpoint: number, device: number, layout: number, order: number}} Sliders sizes are in MiB */
/** @typedef {{powerCuts: number, repaired: number, damaged: number, refused: number, corrupt: number, plan: string}} Risk */
/** @typedef {{label: string, about: string, throughput: number, throughputChange: ?number, walBytes: number, imageBytes: number, dataWriteBytes: number, copyBytes: number, finalSize: number, bottleneck: string, risk: Risk, command: string}} TradeoffRow */

/** @type {Sliders} */
const DEFAULT_SLIDERS = { data: 16384, checkpoint: 1024, device: 1, layout: 0, order: 1 };

/** @type {(mib: number) => string} */
const formatSize = (mib) => (mib >= 2 ** 20 ? `${mib / 2 ** 20} TiB` : mib >= 1024 ? `${mib / 1024} GiB` : `${mib} MiB`);
/** @type {(value: number) => string} A model deserves no more than three digits. */
const formatEstimate = (value) => Number(value.toPrecision(3)).toLocaleString("en");

/** TradeoffPage asks the model for a new comparison whenever a slider moves. */
class TradeoffPage {
  busy = false;
  outdated = false; // a slider moved during the request

  /**
   * @param {object} description a tradeoff.Page
   * @param {(sliders: Sliders) => Promise<?TradeoffRow[]>} predict gives null if it failed or was cancelled
   */
  constructor(description, predict) {
    const sizes = ([low, high]) => Array.from({ length: Math.log2(high / low) + 1 }, (_, i) => ({ value: low << i, label: formatSize(low << i) }));
    const options = (list) => list.map(({ label, about }, value) => ({ value, label: `${label}: ${about}` }));
    this.stops = { data: sizes(description.data), checkpoint: sizes(description.checkpoint), device: options(description.devices),
      layout: options(description.layouts), order: options(description.orders) };
    this.predict = predict;
    this.throughputError = Math.round(description.throughputError);
    for (const [name, stops] of Object.entries(this.stops)) {
      update($(`slider-${name}`), { max: stops.length - 1 }).oninput = () => this.refresh();
    }
    $("tradeoff-workload").textContent = description.workload;
    this.showChecks(description.checks);
  }

  /** @param {URLSearchParams} state the address, which may set sliders */
  open(state) {
    for (const [name, stops] of Object.entries(this.stops)) {
      const indexOf = (value) => stops.findIndex((stop) => String(stop.value) === String(value));
      $(`slider-${name}`).value = indexOf(indexOf(state.get(name)) < 0 ? DEFAULT_SLIDERS[name] : state.get(name));
    }
    this.refresh();
  }

  /** @returns {Sliders} the position of the sliders, whose labels it updates */
  readSliders() {
    return Object.fromEntries(Object.entries(this.stops).map(([name, stops]) => {
      const { value, label } = stops[$(`slider-${name}`).value];
      $(`value-${name}`).textContent = $(`slider-${name}`).ariaValueText = label;
      return [name, value];
    }));
  }

  /** Runs one request at a time, and another if a slider has moved meanwhile. */
  async refresh() {
    const sliders = this.readSliders();
    this.outdated = this.busy;
    if (this.busy) return;
    this.busy = true;
    const rows = await this.predict(sliders);
    this.busy = false;
    if ($("tradeoff").hidden) return;
    if (rows) {
      history.replaceState(null, "", addressOf({ tradeoff: "fpw", ...sliders }));
      this.showRows(rows);
    }
    if (this.outdated) this.refresh();
  }

  /** @param {TradeoffRow[]} rows */
  showRows(rows) {
    const bar = (key, parts) => html("div", { class: "meter" }, ...parts.map(([value, style]) => (
      html("span", { class: style, style: `width: ${(100 * value) / Math.max(...rows.map((row) => row[key]))}%` }))));
    const [on, doubled, off] = [rows[0], rows.find((row) => row.copyBytes > 0), rows.at(-1)];
    const effect = ({ throughputChange: change }, verbEnding) => (
      change === null ? "" : ` and ${change < 0 ? "lower" : "raise"}${verbEnding} throughput by ${Math.abs(Math.round(change))}%`);
    $("tradeoff-answer").textContent = `Here, full-page writes multiply WAL by ${(on.walBytes / off.walBytes).toFixed(1)}${effect(on, "")}. `
      + `A double-write buffer multiplies data writes by ${(doubled.dataWriteBytes / off.dataWriteBytes).toFixed(1)}${effect(doubled, "s")}.`;
    const hasThroughput = rows.some((row) => row.throughputChange !== null);
    $("throughput-column").hidden = !hasThroughput;
    const describeChange = (change, label) => {
      if (change !== null) return [html("b", {}, `${change < 0 ? "−" : "+"}${Math.abs(Math.round(change))}%`), " against no protection"];
      return [label === off.label ? "The reference" : "Within the model's error"];
    };
    const finalSizes = rows.map((row) => row.finalSize / 1024);
    $("tradeoff-growth").textContent = `${formatEstimate(Math.min(...finalSizes))} to ${formatEstimate(Math.max(...finalSizes))} GiB`;
    const note = (content) => html("small", {}, content);
    $("protections").replaceChildren(...rows.map(({ label, about, walBytes, imageBytes, dataWriteBytes, copyBytes, throughputChange, bottleneck, risk }) => html("tr", {},
      html("th", { scope: "row" }, label, note(about)),
      html("td", {}, html("b", {}, formatEstimate(walBytes)), " bytes/txn", bar("walBytes", [[walBytes - imageBytes, "records"], [imageBytes, "images"]]),
        note(imageBytes ? `${Math.round((100 * imageBytes) / walBytes) || "under 1"}% is page images` : "no page images")),
      html("td", {}, html("b", {}, formatEstimate(dataWriteBytes)), " bytes/txn",
        bar("dataWriteBytes", [[dataWriteBytes - copyBytes, "records"], [copyBytes, "images"]]), note(describeDataWrites(dataWriteBytes, copyBytes))),
      html("td", hasThroughput ? {} : { hidden: "" }, ...describeChange(throughputChange, label), note(`limit: ${bottleneck}`)),
      html("td", { class: risk.damaged + risk.refused + risk.corrupt ? "wrong" : "right" }, describeRisk(risk),
        note(html("a", { href: addressOf({ plan: risk.plan }) }, "Simulate one power cut"))),
    )));
    $("tradeoff-commands").textContent = rows.map(({ label, command }) => `# ${label}\n${command}`).join("\n");
  }

  /** @param {{simulated: {sliders: Sliders, throughput: number, walBytes: number}, predicted: TradeoffRow}[]} checks */
  showChecks(checks) {
    const errorOf = (check, key) => 100 * (check.predicted[key] / check.simulated[key] - 1);
    const worst = (key) => Math.max(...checks.map((check) => Math.abs(errorOf(check, key)))).toFixed(0);
    $("tradeoff-error").textContent = `Against the simulator, in ${checks.length} runs on small tables, it is off by at most ${worst("walBytes")}% on WAL and ${this.throughputError}% on throughput or a change in it. Smaller changes in throughput are not shown.`;
    $("tradeoff-checks").replaceChildren(...checks.map((check) => {
      const { sliders } = check.simulated;
      const position = Object.entries(this.stops).map(([name, stops]) => stops.find((stop) => stop.value === sliders[name]).label.split(":")[0]).join(", ");
      const compare = (key) => html("td", {}, `${formatEstimate(check.predicted[key])} vs ${formatEstimate(check.simulated[key])} (${Math.round(errorOf(check, key))}%)`);
      return html("tr", {}, html("td", {}, html("a", { href: addressOf({ tradeoff: "fpw", ...sliders }) }, position)), html("td", {}, check.predicted.label), compare("walBytes"), compare("throughput"));
    }));
  }
}

/** @type {(all: number, copies: number) => string} */
function describeDataWrites(all, copies) {
  if (all === 0) return "pageservers write the pages, which is not counted";
  return copies ? "data pages, each twice" : "data pages, each once";
}

/**
 * @param {Risk} risk
 * @returns {string}
 */
function describeRisk({ powerCuts, repaired, damaged, refused, corrupt }) {
  const failures = [corrupt && `${corrupt} returned wrong rows`, damaged && `${damaged} left damaged pages`, refused && `${refused} left data unreadable`].filter(Boolean);
  return failures.length ? `✗ Of ${powerCuts} crash trials, ${failures.join(", ")}` : `✓ No data lost in ${powerCuts} crash trials; ${repaired || "none"} tore a write`;
}
