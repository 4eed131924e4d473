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

/** @type {(name: string) => string} */
const scenarioAddress = (name) => addressOf({ plan: `tornpage plan 1\nscenario ${name} think=10ms\nseed ${START_SEED}\n` });
/** @type {(scenario: string) => string} */
const designOf = (scenario) => scenario.split("/")[0];
/** @type {(plan: string) => string} A link of an earlier release has an incident's plan with other comments. */
const withoutComments = (plan) => plan.replaceAll(/^#.*\n/gm, "");

/** @typedef {{title: string, source: string, lesson: string, plan: string, fix: string, fixedPlan: string, outcome: string}} Incident */

/** Menu offers the designs, the incidents, the demos and the trade-off, and the workloads of the design that is shown. */
class Menu {
  /**
   * @param {string[]} scenarios
   * @param {Incident[]} incidents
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
    $("incident").append(...byTitle.map(({ title, plan }) => new Option(title, addressOf({ plan }))));
    for (const id of ["picker", "workload", "incident"]) $(id).onchange = () => (location.hash = $(id).value);
  }

  /**
   * @param {string} design
   * @returns {string} the address of its first scenario, or "" for an unknown design
   */
  addressOf(design) {
    const names = this.byDesign.get(design);
    return names ? scenarioAddress(names.find((name) => name.endsWith(`/${START_WORKLOAD}`)) ?? names[0]) : "";
  }

  /**
   * @param {string} printed a plan as the simulator prints it
   * @returns {object|undefined} the heading of the incident that has this plan, with or without its fix
   */
  incidentHeading(printed) {
    for (const { title, source, lesson, plan, fix, fixedPlan, outcome } of this.incidents) {
      if (withoutComments(printed) === withoutComments(plan)) return { title, source, about: lesson, fix: { label: fix, plan: fixedPlan } };
      if (printed === fixedPlan) return { title: `${title} (second run)`, source, about: outcome, fix: { label: "Back to the incident", plan } };
    }
  }

  /** @param {string} scenario is selected among the workloads of its design */
  showWorkloads(scenario) {
    const names = this.byDesign.get(designOf(scenario)) ?? [];
    $("workload").replaceChildren(...names.map((name) => new Option(name.split("/")[1], scenarioAddress(name), false, name === scenario)));
  }
}
