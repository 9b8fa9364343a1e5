// SPDX-License-Identifier: Apache-2.0

import * as engine from 'lab/engine.js';
import { html } from 'lab/html.js';

const folder = 'datastore/Consensus/';

/** Finds the declaration of a method, given as FILE#METHOD. */
export async function find(code, path = folder) {
  const [file, method] = code.split('#');
  const lines = (await engine.source(path + file)).split('\n');
  const declaration = new RegExp(`^ +(public|private|internal) [^=;]*\\b${method}\\b`);
  const from = lines.findIndex(line => declaration.test(line));
  const to = lines.findIndex((line, i) => i >= from && (/^    }/.test(line) || /^(    |        ).*;$/.test(line) && !lines.slice(from, i + 1).some(one => /^    {/.test(one))));
  let comment = from;
  while (/^ *\/\/\//.test(lines[comment - 1]))
    comment--;
  return { path: path + file, method, lines, from, to, comment: lines.slice(comment, from).map(line => line.replace(/^ *\/\/\/ ?/, '').replace(/<[^>]*>/g, '')).join(' ').trim() };
}

const withoutIndentation = lines => {
  const indentation = Math.min(...lines.filter(Boolean).map(line => line.search(/\S/)));
  return lines.map(line => line.slice(indentation)).join('\n').replace(/^(public|private|internal) (virtual |override |static )?/, '');
};

/** Renders a rule's production code and the lab's deliberately broken version. */
export async function ruleCode(code, isBroken) {
  const intact = await find(code);
  const broken = code.startsWith('ConsensusRules.cs') ? await find(`BrokenRules.cs#${intact.method}`, 'docs/lab/World/Rules/') : null;
  const excerpt = ({ lines, from, to }) => withoutIndentation(lines.slice(from, Math.min(to, from + 11) + 1));
  return html`<button type="button" class="code" data-code="${code}" title="Show the file"><span>${intact.path}, line ${intact.from + 1}</span>
    <pre>${excerpt(intact)}</pre>
    ${isBroken && broken ? html`<span>The broken rule replaces it with:</span><pre class="broken">${excerpt(broken)}</pre>` : ''}
    ${intact.comment ? html`<p>${intact.comment}</p>` : ''}</button>`;
}

/** Renders a whole file with the method highlighted. */
export async function file(code) {
  const { path, lines, from, to } = await find(code);
  return html`<h2 id="dialog-title">${path}</h2><pre class="file" tabindex="0">${lines.map((line, i) =>
    html`<span class="${i >= from && i <= to ? 'marked' : /^ *\/\//.test(line) ? 'comment' : ''}">${line}</span>`)}</pre>`;
}
