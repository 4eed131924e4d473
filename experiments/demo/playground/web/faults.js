// The dialog that turns a click on a node, link or zone into plan steps.

// faultChoices lists what can be done to a target. A choice's actions are in plan syntax.
function faultChoices({ end, node, peer }) {
  const network = [
    { label: "Cut the network", network: true, actions: (peers) => peers.map((p) => `cut ${end} <-> ${p}`) },
    { label: "Delay messages", network: true, delay: true, actions: (peers, ms) => peers.map((p) => `link ${end} <-> ${p} delay=${ms}ms`) },
    { label: "Drop 30% of messages", network: true, actions: (peers) => peers.map((p) => `link ${end} <-> ${p} drop=30%`) },
  ];
  if (peer) return network;
  if (!node) return [{ label: "Crash: power off the zone", actions: () => [`${end} down`] }, ...network];
  return [
    { label: "Crash: power off the machine", actions: () => [`power-off ${node.machine}`] },
    { label: "Crash: kill the process", actions: () => [`kill ${end}`] },
    { label: "Pause the process", actions: () => [`pause ${end}`] },
    ...network,
    ...node.disks.flatMap((disk) => [
      { label: `Disk ${disk}: 20× slower`, actions: () => [`disk ${node.machine}/${disk} slow=20x`] },
      { label: `Disk ${disk}: ignore fsync`, actions: () => [`disk ${node.machine}/${disk} lost-sync`] },
    ]),
  ];
}

// peerChoices lists the possible other ends of a network fault.
function peerChoices({ end, node, peer }, run) {
  const single = (name) => ({ label: name, peers: [name] });
  if (peer) return [single(peer)];
  const others = activeNodes(run).filter((n) => n !== node && `zone ${n.zone}` !== end);
  const zones = [...new Set(others.map((n) => `zone ${n.zone}`))].sort();
  return [{ label: "everything else", peers: zones }, ...others.map((n) => single(n.name)), ...zones.map(single)];
}

function openFaultDialog(target, run, time, onAdd, onInspect) {
  const kinds = faultChoices(target);
  const ends = peerChoices(target, run);
  const microseconds = Math.floor(time / 1000);
  let steps;
  const refresh = () => {
    const kind = kinds[$("fault-kind").selectedIndex];
    $("fault-peer").disabled = !kind.network || Boolean(target.peer);
    $("fault-delay").disabled = !kind.delay;
    const actions = kind.actions(ends[$("fault-peer").selectedIndex].peers, $("fault-delay").valueAsNumber || 0);
    steps = actions.map((action) => `at ${microseconds}us for ${$("fault-duration").valueAsNumber || 0}ms ${action}`);
    $("fault-preview").textContent = steps.join("\n");
  };
  $("fault-title").textContent = `Break ${target.label} at ${formatTime(time)}`;
  $("fault-kind").replaceChildren(...kinds.map(({ label }) => new Option(label)));
  $("fault-peer").replaceChildren(...ends.map(({ label }) => new Option(label)));
  $("fault-inspect").hidden = !target.node || target.node.client;
  $("fault").oninput = refresh;
  $("fault").onsubmit = (event) => {
    if (event.submitter === $("fault-add")) onAdd(steps);
    if (event.submitter === $("fault-inspect")) onInspect();
  };
  refresh();
  $("fault").showModal();
}
