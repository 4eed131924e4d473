// The playground's menus: one for the screen, one for the workload of a design, and one for the incidents.

const START_DESIGN = "quorum";
const START_WORKLOAD = "register";
const START_SEED = 3; // with seed 1, the first power cut of the writer keeps or loses whole pages, whenever it comes
const DESIGN_GROUPS = {
  "Break one server": { local: "PostgreSQL", doublewrite: "InnoDB's double-write buffer", lazy: "restore from a snapshot", cache: "pgpool-II" },
  "Break a cluster": {
    quorum: "Aurora", failover: "Aurora with failover", restore: "Aurora with backups", lake: "Neon", streaming: "PostgreSQL with a standby",
    mirrored: "RDS Multi-AZ", remote: "one log and one page server", ndb: "MySQL NDB Cluster",
  },
};

/**
 * With slow flushes, commits share one. With rows of several sectors, and a long ring between two syncs of the data file, a power cut tears pages.
 * @type {(name: string) => string}
 */
function scenarioAddress(name) {
  const ring = designOf(name) === "doublewrite" ? " doublewrite.batches=64" : "";
  const settings = name.endsWith(START_WORKLOAD) ? `clients=5 think=5ms\nconfig disk.sync=2ms value.bytes=900${ring}` : "think=10ms";
  return addressOf({ plan: `tornpage plan 1\nscenario ${name} ${settings}\nseed ${START_SEED}\n` });
}

/** @type {(scenario: string) => string} */
const designOf = (scenario) => scenario.split("/")[0];
/** @type {(plan: string) => string} A link of an earlier release has an incident's plan with other comments. */
const withoutComments = (plan) => plan.replaceAll(/^#.*\s+/gm, "");
/** @type {(plan: string, label: string) => string[]} the comments that begin with a label, without it */
const commentsOf = (plan, label) => plan.split(/\r?\n/).filter((line) => line.startsWith(`# ${label} `)).map((line) => line.slice(`# ${label} `.length));

/** @type {(plan: string) => string} An incident's comments mark the lines that its fix removes with "-", and those that it adds after the seed with "+". */
function applyFix(plan) {
  const kept = withoutComments(plan).split(/\r?\n/).filter((line) => !commentsOf(plan, "-").includes(line));
  return kept.flatMap((line) => (line.startsWith("seed ") ? [line, ...commentsOf(plan, "+")] : line)).join("\n");
}

/** Menu offers the designs, the incidents, the demos and the trade-off, and the workloads of the design that is shown. */
class Menu {
  /**
   * @param {string[]} scenarios
   * @param {{title: string, plan: string}[]} incidents
   * @param {Lesson[]} lessons
   * @param {{title: string, choice: string}} tradeoff
   */
  constructor(scenarios, incidents, lessons, tradeoff) {
    this.incidents = incidents;
    this.byDesign = Map.groupBy(scenarios, designOf);
    const group = (label, options) => html("optgroup", { label }, ...options);
    for (const label of ["Break a cluster", "Break one server"]) {
      const designs = Object.entries(DESIGN_GROUPS[label]).filter(([design]) => this.byDesign.has(design));
      $("picker").append(group(label, designs.map(([design, model]) => new Option(`${design}: ${model}`, this.addressOf(design)))));
    }
    // Wrapped designs, such as cache-lake, are left to the plan's text.
    const listed = Object.values(DESIGN_GROUPS).flatMap(Object.keys);
    const others = [...this.byDesign.keys()].filter((design) => ![...listed, "demo"].includes(design) && !design.includes("-"));
    if (others.length) $("picker").append(group("Other designs", others.map((design) => new Option(design, this.addressOf(design)))));
    $("picker").append(group("Watch a demo", lessons.map(({ name, title }) => new Option(title, addressOf({ demo: name })))));
    $("picker").append(group("Compare", [new Option(tradeoff.title, tradeoff.choice)]));
    const byTitle = incidents.toSorted((a, b) => a.title.localeCompare(b.title));
    $("incident").append(...byTitle.map(({ title, plan }) => new Option(title, addressOf({ plan: withoutComments(plan) }))));
    for (const id of ["picker", "workload", "incident"]) $(id).onchange = () => visit($(id).value);
  }

  /**
   * @param {string} design
   * @returns {string} the address of its first scenario, or "" for an unknown design
   */
  addressOf(design) {
    const names = this.byDesign.get(design);
    return names ? scenarioAddress(names.find((name) => name.endsWith(`/${START_WORKLOAD}`)) ?? names[0]) : "";
  }

  /** @type {(input: string) => object|undefined} the heading of the incident that has this plan, with or without its fix */
  incidentHeading(input) {
    for (const { title, plan: file } of this.incidents) {
      const [plan, fixed, source] = [withoutComments(file), applyFix(file), file.match(/https:\S+/)?.[0]];
      const says = (label) => commentsOf(file, label).join(" ");
      const decisive = says("decisive:");
      if (withoutComments(input) === plan) return { title, source, decisive, about: says("lesson:"), fix: { label: says("fix:"), plan: fixed } };
      if (input === fixed) return { title: `${title} (before and after)`, source, decisive, before: plan, about: says("outcome:"), fix: { label: "Back to the incident", plan } };
    }
  }

  /** @param {string} scenario is selected among the workloads of its design */
  showWorkloads(scenario) {
    const names = this.byDesign.get(designOf(scenario)) ?? [];
    $("workload").replaceChildren(...names.map((name) => new Option(name.split("/")[1], scenarioAddress(name), false, name === scenario)));
  }
}
