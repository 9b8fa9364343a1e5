// SPDX-License-Identifier: Apache-2.0

import * as engine from 'lab/engine.js';
import { html } from 'lab/html.js';

const folder = 'datastore/Consensus/';
const rulesFolder = 'datastore/Simulation/World/Rules/';

/** Finds a method, given as FILE#METHOD, or some of its lines, given as FILE#METHOD#FIRST[#LAST]. */
export async function find(code, path = folder) {
  const [file, method, first, last = first] = code.split('#');
  const lines = (await engine.source(path + file)).split('\n');
  const next = (from, matches) => lines.findIndex((line, i) => i >= from && matches(line));
  const declaration = new RegExp(`^ +(public|private|internal) [^=;]*\\b${method}\\b`);
  const start = next(0, line => declaration.test(line));
  const body = next(start, line => /^    {|;$/.test(line));
  const end = lines[body].endsWith(';') ? body : next(body, line => /^    }/.test(line));
  const from = first ? next(start, line => line.includes(first)) : start;
  const to = first ? next(from, line => line.includes(last)) : end;
  // The user may have edited these lines. Then show the whole method.
  const range = start <= from && from <= to && to <= end ? { from, to } : { from: start, to: end };
  return { path: path + file, method, lines, ...range, comment: summaryAbove(lines, start) };
}

function summaryAbove(lines, declaration) {
  let from = declaration;
  while (/^ *\/\/\//.test(lines[from - 1]))
    from--;
  const comment = lines.slice(from, declaration).map(line => line.replace(/^ *\/\/\/ ?/, '')).join(' ');
  return comment.split('</summary>')[0].replace(/<\w+ \w+="([^"]*)" ?\/>/g, '$1').replace(/<[^>]*>/g, '').trim();
}

const withoutIndentation = lines => {
  const indentation = Math.min(...lines.filter(Boolean).map(line => line.search(/\S/)));
  return lines.map(line => line.slice(indentation)).join('\n').replace(/^(public|private|internal) (virtual |override |static )?/, '');
};

const excerpt = ({ lines, from, to }) => withoutIndentation(lines.slice(from, to + 1));

const rulesFiles = ['BrokenRules.cs', 'FollowerReadRules.cs', 'RarelyHarmfulRules.cs'];

/** A broken rule overrides a method of ConsensusRules, changes the state on its way to the disk, or misuses the core from outside. */
async function brokenCode(id, { path, method }) {
  const sources = await Promise.all(rulesFiles.map(file => engine.source(rulesFolder + file)));
  const position = sources.findIndex(source => source.includes(`"${id}"`));
  if (path.endsWith('/ConsensusRules.cs'))
    return { label: 'The broken rule replaces it with:', text: excerpt(await find(`${rulesFiles[position]}#${method}`, rulesFolder)) };
  const persist = sources[position].split(`"${id}"`)[1].match(/Persist = .*?=> (.*),/);
  return persist && { label: 'The broken rule writes this to the disk instead:', text: persist[1] };
}

/** Renders a rule's production code and, given the ID of a broken rule, the lab's deliberately broken version. */
export async function ruleCode(code, brokenId) {
  const intact = await find(code);
  const broken = brokenId && await brokenCode(brokenId, intact);
  return html`<button type="button" class="code" data-code="${code}" title="Show the file"><span>${intact.path}, line ${intact.from + 1}</span>
    <pre>${excerpt(intact)}</pre>
    ${broken ? html`<span>${broken.label}</span><pre class="broken">${broken.text}</pre>` : ''}
    ${intact.comment ? html`<p>${intact.comment}</p>` : ''}</button>`;
}

/** Renders a whole file with the excerpt highlighted. */
export async function file(code) {
  const { path, lines, from, to } = await find(code);
  return html`<h2 id="dialog-title">${path}</h2><pre class="file" tabindex="0">${lines.map((line, i) =>
    html`<span class="${i >= from && i <= to ? 'marked' : /^ *\/\//.test(line) ? 'comment' : ''}">${line}</span>`)}</pre>`;
}
