// The dialog in which a student chooses the write and read quorums of six copies.

function openQuorumDialog() {
  const scheme = () => `${$("quorum-write").value}/6+read${$("quorum-read").value}`;
  $("quorum").oninput = () => {
    $("quorum-facts").replaceChildren(...page.quorums[scheme()].map(({ name, value }) => html("li", {}, html("b", {}, `${capitalize(name)}: `), value)));
    $("quorum-result").textContent = "";
  };
  $("quorum").onclose = () => pending && cancel();
  $("quorum-hunt").onclick = async () => {
    const hunted = scheme();
    $("quorum-result").textContent = "Searching…";
    await openPlan(stage.lesson.quorumPlan.replace("%s", hunted), { request: { hunt: true } });
    if (document.body.dataset.mode === "plan") return $("quorum").close();
    if (!$("error").hidden) $("quorum-result").textContent = `With ${hunted}: ${$("error").textContent}.`;
    $("error").hidden = true;
  };
  $("quorum").oninput();
  $("quorum").showModal();
}
