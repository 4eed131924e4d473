// The inspector: one server's pages, and one page's events.

/** @typedef {{server?: string, page?: string, step?: number}} Selection step counts the page's events from 1 */
/** @typedef {{key: string, name: string, states: {at: number, label: string, rank: number}[]}} PageEntry */
/** @typedef {{event: number, at: number, text: string, page?: object, chain?: object}} PageStep */
/** @typedef {{pages?: PageEntry[], steps?: PageStep[], storing?: string[]}} Inspection */

class Inspector {
  /** @type {Selection} */
  selection = {};
  /** @type {Inspection} */
  found = {};
  loading = false;

  /**
   * @param {Player} player
   * @param {(machine: string, page?: string) => Promise<?Inspection>} request reruns the player's plan
   */
  constructor(player, request) {
    Object.assign(this, { player, request });
    $("server").onchange = () => this.select({ server: $("server").value, page: this.selection.page });
    $("pages").onchange = () => this.select({ server: this.selection.server, page: $("pages").value });
    $("page-back").onclick = () => this.step(-1);
    $("page-forward").onclick = () => this.step(1);
  }

  /** @param {object} run */
  load(run) {
    [this.selection, this.found] = [{}, {}];
    const servers = activeNodes(run).filter((node) => !node.client);
    $("server").replaceChildren(new Option("Choose a server", ""), ...servers.map(({ name, role }) => new Option(`${name}: ${role}`, name)));
  }

  /** @param {Selection} selection */
  async select(selection) {
    this.wanted = selection;
    if (this.loading) return; // a second request would end the worker, which remembers the rerun
    const { run } = this.player;
    const node = run.nodes.find(({ name }) => name === selection.server);

    this.loading = true;
    const found = node && (run.encrypted ? {} : await this.request(node.machine, selection.page));
    this.loading = false;
    if (this.wanted !== selection) return this.select(this.wanted);
    if (run !== this.player.run) return;

    [this.selection, this.found] = found ? [selection, found] : [{}, {}];
    if (!found?.steps) delete selection.page;
    $("server").value = this.selection.server ?? "";
    this.player.seek(this.player.time);
  }

  /** @param {1|-1} direction */
  step(direction) {
    const next = this.found.steps?.[this.selection.step - 1 + direction];
    if (!next) return;
    this.selection.step += direction;
    this.player.seek(next.at);
  }

  /** @param {number} time */
  show(time) {
    for (const shape of $("cluster").querySelectorAll(".node")) shape.classList.toggle("selected", shape.dataset.target === this.selection.server);
    $("inspector-note").textContent = this.note();
    $("inspection").hidden = !this.found.pages;
    if (!this.found.pages) return;
    this.listPages(time);
    this.showStep(time);
  }

  /** @returns {string} */
  note() {
    const { server } = this.selection;
    if (!server) return "See a server's pages at this moment, and follow one through a crash.";
    if (this.player.run.encrypted) return "The inspector cannot read pages from encrypted disks.";
    const storing = this.player.run.nodes.filter((node) => this.found.storing?.includes(node.machine)).map((node) => node.name);
    if (storing.includes(server)) return "";
    if (!storing.length) return "No server of this design has data files or delta chains that the inspector can draw.";
    return `${server} stores no pages. These servers do: ${storing.join(", ")}.`;
  }

  /** @param {number} time */
  listPages(time) {
    const rows = this.found.pages.map(({ key, name, states }) => ({ key, name, label: "not here yet", rank: -1, ...states[countUntil(states, time) - 1] }));
    rows.sort((a, b) => b.rank - a.rank);

    // The options are reused, so that the list keeps its scroll position.
    $("pages").length = rows.length;
    rows.forEach(({ key, name, label }, i) => {
      Object.assign($("pages")[i], { value: key, text: label ? `${name}: ${label}` : name, className: /^(torn|damaged)/.test(label) ? "wrong" : "" });
    });
    $("pages").value = this.selection.page ?? "";
  }

  /** @param {number} time */
  showStep(time) {
    const { selection } = this;
    const steps = this.found.steps ?? [];
    // Several events can share a time, so the step is kept for as long as it fits.
    if (steps[selection.step - 1]?.at !== time) selection.step = countUntil(steps, time);
    const step = steps[selection.step - 1];

    $("page-back").ariaDisabled = selection.step <= 1;
    $("page-forward").ariaDisabled = selection.step === steps.length;
    $("page-position").textContent = step ? `${selection.step} of ${steps.length}, at ${formatTime(step.at)} (event ${step.event})` : "";
    const sentence = step?.text ?? (steps.length ? "Nothing has happened to this page yet." : "Choose a page in the list.");
    if ($("page-event").textContent !== sentence) $("page-event").textContent = sentence; // a screen reader speaks each change

    const room = { width: widthOf("page"), stretch: 0.8 };
    if (step?.page) return drawPage($("page"), step.page, room);
    if (!step) return draw($("page"), room.width, 1, []);
    drawStoredChain($("page"), step.chain, { ...room, stretch: 1 });
  }
}
