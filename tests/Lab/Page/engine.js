// SPDX-License-Identifier: Apache-2.0

// Wrappers for the functions in tests/Lab/Program.cs, which run in a web worker.
const files = JSON.parse(document.getElementById('files').textContent);
const worker = new Worker(URL.createObjectURL(new Blob([document.getElementById('worker').textContent], { type: 'text/javascript' })));
const pending = new Map();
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
  const [id, name, code, example] = line.split('\t');
  return { id, name, code, example };
}));

export const start = async (name, link, from, until) => JSON.parse(await call('Start', name, link, from, until));
export const extend = async (name, until) => JSON.parse(await call('Continue', name, until));
export const search = (rule, seed, attempts) => call('Search', rule, seed, attempts);

/** Runs a link up to the given time without recording it. Rejects if the link or one of its actions is invalid. */
export const validate = (link, until) => call('Start', 'validation', link, until + 1, until);

/** Returns the text of an embedded consensus source file. */
export async function source(name) {
  const bytes = Uint8Array.from(atob(files[name]), character => character.charCodeAt(0));
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'))).text();
}

/** The simulator timelines that are embedded in the page. */
export const timelines = Object.keys(files).filter(name => name.endsWith('.html'));

export async function openTimeline(name) {
  open(URL.createObjectURL(new Blob([await source(name)], { type: 'text/html' })));
}
