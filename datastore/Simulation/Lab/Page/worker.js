// SPDX-License-Identifier: Apache-2.0

// Runs the WebAssembly runtime off the main thread, so that the page stays responsive. This is a classic worker, because browsers do not
// start a module worker on a page that was opened from a local file. The script does not declare globals, because the runtime inspects
// global names to detect its environment.
(() => {
let engine;

const unpack = async text => {
  const bytes = Uint8Array.from(atob(text), character => character.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'))).arrayBuffer();
};

async function load(files) {
  const scripts = {};
  for (const name of Object.keys(files).filter(name => name.endsWith('.js')))
    scripts[name] = URL.createObjectURL(new Blob([await unpack(files[name])], { type: 'text/javascript' }));
  const { dotnet } = await import(scripts['dotnet.js']);
  const runtime = await dotnet.withResourceLoader((type, name, uri) => {
    const file = uri.split('/').pop().split('?')[0];
    return scripts[file] ?? unpack(files[file]).then(bytes => new Response(bytes, { headers: { 'content-type': 'application/wasm' } }));
  }).create();
  const exports = await runtime.getAssemblyExports(runtime.getConfig().mainAssemblyName);
  engine = exports.Raft.Lab.Program;
}

addEventListener('message', async ({ data: { id, method, parameters } }) => {
  try {
    if (method === 'load')
      await load(...parameters);
    postMessage({ id, result: method === 'load' ? null : engine[method](...parameters) });
  } catch (error) {
    postMessage({ id, error: String(error.message ?? error) });
  }
});
})();
