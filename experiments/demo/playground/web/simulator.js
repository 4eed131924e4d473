// Downloads the simulator and talks to its worker.

const decodeBase64 = (string) => Uint8Array.fromBase64?.(string) ?? Uint8Array.from(atob(string), (c) => c.charCodeAt(0));

// loadLocal loads a build through a script, since a page opened from a file may not fetch files.
function loadLocal(name) {
  return new Promise((resolve, reject) => {
    const script = html("script", { src: `${name}.js` });
    script.onload = () => resolve(new Response(decodeBase64(script.base64)));
    script.onerror = () => reject(new Error(`${name}.js is missing. Keep all of the playground's files in one folder.`));
    document.head.append(script);
  });
}

async function downloadBuild(name) {
  const offline = () => Promise.reject(new Error("Could not download the simulator. Check the connection, and try again."));
  const response = await (location.protocol === "file:" ? loadLocal(name) : fetch(`${name}.wasm.gz`).catch(offline));
  if (!response.ok) throw new Error(`Could not download ${name}.wasm.gz: HTTP status ${response.status}.`);
  const bytes = await response.arrayBuffer();
  const GZIP_MAGIC = 0x1f8b;
  if (new DataView(bytes).getUint16(0) !== GZIP_MAGIC) return bytes; // the server set Content-Encoding
  return new Response(new Response(bytes).body.pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();
}

// Simulator runs one request at a time. Aborting a request terminates the worker, so any plan can be cancelled.
class Simulator {
  build = "tornpage-core";
  download = null;
  idleWorker = null;

  constructor(workerScript, scenarios, onStatus) {
    this.workerURL = URL.createObjectURL(new Blob([workerScript], { type: "text/javascript" }));
    this.scenarios = scenarios;
    this.onStatus = onStatus;
  }

  // run returns the simulate.Response for a simulate.Request and the bytes of a plan or bundle.
  async run(request, input, signal) {
    let response = await this.send(request, input, signal);
    const isKnown = (name) => name === response.unknownScenario || response.unknownScenario?.startsWith(`${designOf(name)}-`); // such as cache-lake
    if (this.build === "tornpage-core" && this.scenarios.some(isKnown)) {
      this.idleWorker.terminate();
      this.build = "tornpage-sql";
      this.download = this.idleWorker = null;
      response = await this.send(request, input, signal);
    }
    if (response.error) throw new Error(response.error);
    return response;
  }

  /**
   * Answers a request in a worker of its own, with the build that ran last, so that other requests need not wait.
   * @type {(request: object, input: Uint8Array, signal: AbortSignal) => Promise<object>}
   */
  runInBackground(request, input, signal) {
    const second = Object.assign(Object.create(this), { idleWorker: null, onStatus: () => {} });
    return second.run(request, input, signal).finally(() => second.idleWorker?.terminate());
  }

  async send(request, input, signal) {
    this.onStatus("Loading the simulator…");
    this.download ??= downloadBuild(this.build).catch((error) => {
      this.download = null;
      throw error;
    });
    const wasm = await this.download;
    signal.throwIfAborted();
    this.onStatus(request.tradeoff ? "Computing…" : "Simulating…");
    const worker = this.idleWorker ?? new Worker(this.workerURL);
    worker.postMessage({ wasm: this.idleWorker ? null : wasm, request, input });
    this.idleWorker = null;
    try {
      const response = await new Promise((resolve, reject) => {
        signal.onabort = () => reject(signal.reason);
        worker.onmessage = (event) => resolve(event.data);
        worker.onerror = (event) => resolve({ crashed: event.message ?? "its worker did not start" });
      });
      if (response.crashed) throw new Error(`The simulator stopped: ${response.crashed}\nTry a smaller plan, or run it with tornpage replay.`);
      this.idleWorker = worker;
      return response;
    } catch (error) {
      worker.terminate();
      throw error;
    }
  }
}
