// SPDX-License-Identifier: Apache-2.0

import { html, roleLetters, roleNames, termColor } from 'lab/html.js';

const CELLS = 7;

/** Renders the logs of all members as a table. Entries are coloured by term, so matching entries have the same colour. */
export function logs(state, title, firstIndex = 2) {
  const last = Math.max(...state.members.map(member => member.base + member.log.length));
  const first = Math.max(Math.min(...state.members.map(member => member.base)) + 1, last - CELLS + 1, firstIndex);
  const indexes = Array.from({ length: CELLS }, (_, i) => first + i);
  const leader = state.members.filter(member => member.role === 'leader').sort((one, other) => other.term - one.term)[0];
  return html`<table class="logs"><caption>${title}</caption>
    <thead><tr><th scope="col">index</th>${indexes.map(index => html`<td>${index}</td>`)}<td title="the highest index up to which the leader knows that the logs match">match</td></tr></thead>
    <tbody>${state.members.map(member => html`<tr class="${member.role}">
      <th scope="row"><span class="badge ${member.role}" title="${roleNames[member.role]}">${roleLetters[member.role]}</span>${member.id}</th>
      ${indexes.map(index => cell(member, index))}${progress(leader, member)}</tr>`)}</tbody></table>`;
}

function cell(member, index) {
  if (index <= member.base)
    return html`<td><span class="entry folded" title="part of a snapshot"></span></td>`;
  const entry = member.log[index - member.base - 1];
  if (!entry)
    return html`<td></td>`;
  const [term, word, isDurable] = entry;
  const isCommitted = index <= member.commit;
  const title = `index ${index}, term ${term}: ${isCommitted ? 'committed' : 'not committed'}, ${isDurable ? 'on disk' : 'only in memory'}`;
  return html`<td><span class="entry${isCommitted ? ' committed' : ''}${isDurable ? ' durable' : ''}${word.length > 2 ? ' long' : ''}" style="--term:${termColor(term)}" title="${title}">${word || '·'}<sub>${term}</sub></span></td>`;
}

/** A follower's replication progress as known to the leader (matchIndex in the Raft paper). */
function progress(leader, member) {
  const known = leader?.progress?.[member.id];
  return html`<td class="match">${known && member.id !== leader.id && known[0] > 0 ? html`<span title="The leader knows that this log matches its own up to index ${known[0]}. It sends index ${known[1]} next.">${known[0]}</span>` : ''}</td>`;
}

export const legend = html`<p class="legend"><span><i class="entry committed durable" style="--term:var(--term-2)">a<sub>2</sub></i>committed</span>
  <span><i class="entry durable" style="--term:var(--term-2)">a<sub>2</sub></i>not committed</span>
  <span><i class="entry" style="--term:var(--term-2)">a<sub>2</sub></i>only in memory</span><span>small number: term</span>
  <span>dot: a new leader's empty entry</span></p>`;
