// The worker that runs the simulator. It follows Go's wasm_exec.js.

// Go writes the reason for a fatal error, such as lack of memory, to standard error.
let output = "";
globalThis.fs.writeSync = (_, bytes) => {
  output += new TextDecoder().decode(bytes);
  return bytes.length;
};

onmessage = async ({ data: { wasm, request, input } }) => {
  try {
    if (wasm) {
      const go = new Go();
      go.exit = () => {};
      const { instance } = await WebAssembly.instantiate(wasm, go.importObject);
      go.run(instance);
    }
    postMessage(JSON.parse(new TextDecoder().decode(globalThis.simulate(JSON.stringify(request), input))));
  } catch (error) {
    postMessage({ crashed: output.split("\n")[0] || error.message });
  }
};
