// SPDX-License-Identifier: Apache-2.0

// Wrappers for the functions in datastore/Simulation/Lab/Program.cs, which run in a web worker.
const files = JSON.parse(document.getElementById('files').textContent);
const worker = new Worker(URL.createObjectURL(new Blob([document.getElementById('worker').textContent], { type: 'text/javascript' })));
const pending = new Map();
const queues = new Map();
let calls = 0;

worker.onmessage = ({ data: { id, result, error } }) => {
  const { resolve, reject } = pending.get(id);
  pending.delete(id);
  if (error === undefined)
    resolve(result);
  else
    reject(new Error(error));
};

function call(method, ...parameters) {
  return new Promise((resolve, reject) => {
    pending.set(++calls, { resolve, reject });
    worker.postMessage({ id: calls, method, parameters });
  });
}

export const loaded = call('load', Object.fromEntries(Object.entries(files).filter(([name]) => /\.(js|wasm)$/.test(name))));

/** The rules that can be broken. */
export const rules = loaded.then(() => call('GetRules')).then(text => text.split('\n').map(line => {
  const [id, name, code, example, topic] = line.split('\t');
  return { id, name, code, example, topic };
}));

/** Serializes the operations on a run, because each operation makes several calls to the worker. */
function enqueue(name, operation) {
  queues.set(name, (queues.get(name) ?? loaded).then(operation, operation));
  return queues.get(name);
}

/** Collects the frames in a time range. Stops early if the caller no longer needs them. */
async function record(name, from, until, isNeeded) {
  const frames = [];
  for (let part; !part?.isComplete && isNeeded();) {
    part = JSON.parse(await call('Continue', name, from, until));
    frames.push(...part.frames);
  }
  return frames;
}

export const start = (name, link, from, until, isNeeded) =>
  enqueue(name, () => call('Start', name, link).then(() => record(name, from, until, isNeeded)));
export const extend = (name, until, isNeeded) => enqueue(name, () => record(name, 0, until, isNeeded));
export const search = (rule, seed, attempts) => call('Search', rule, seed, attempts);

/** Runs a link's scenario up to the given time without recording frames. Rejects if the link or an action is invalid. */
export const validate = (link, until) => start('validation', link, until + 1, until, () => true);

/** Returns the text of an embedded file. */
export const source = name => unpack(files[name]);

/** Decodes text that was compressed with gzip and encoded as base64. */
export async function unpack(packed) {
  const bytes = Uint8Array.from(atob(packed), character => character.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'))).text();
}

/** The simulator timelines that are embedded in the page. */
export const timelines = Object.keys(files).filter(name => name.endsWith('.html')).sort((one, other) => one.length - other.length);

export async function openTimeline(name) {
  const { scheme } = document.documentElement.dataset;
  const page = (await source(name)).replace('<html ', scheme ? `<html data-scheme="${scheme}" ` : '<html ');
  open(URL.createObjectURL(new Blob([page], { type: 'text/html' })));
}
