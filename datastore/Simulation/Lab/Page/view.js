// SPDX-License-Identifier: Apache-2.0

import { ruleCode } from 'lab/code.js';
import { timelines } from 'lab/engine.js';
import { $, html, render, seconds } from 'lab/html.js';
import { legend, logs } from 'lab/logs.js';
import { openDialog } from 'lab/menu.js';
import { Ring } from 'lab/ring.js';

const EVENTS_SHOWN = 7;
const NOTICE_MS = 5000;
const narrow = matchMedia('(max-width: 900px)'); // must match the breakpoint in lab.css
const severity = { damage: 0, stop: 1, cause: 2 };

/** Draws the page. Apart from moving messages, elements change only when the cluster state changes. */
export class View {
  constructor(lab, experiments) {
    this.lab = lab;
    this.experiments = experiments;
    this.drawExperiments();
    narrow.addEventListener('change', () => this.drawExperiments());
    render($('caption'), html`<p>Starting the consensus core …</p>`);
  }

  drawExperiments() {
    const current = this.lab.experiment?.id;
    const item = ({ id, question }) => html`<li><button type="button" data-experiment="${id}" ${id === current ? html`aria-current="true"` : ''}>${question}</button></li>`;
    const timeline = name => {
      const [, seed, brokenRule] = name.match(/seed-(\d+)(.*)\.html$/);
      return html`<li><button type="button" data-timeline="${name}">Seed ${seed}${brokenRule ? ', with a broken rule' : ''} ↗</button></li>`;
    };
    const [free, ...all] = this.experiments;
    render($('experiments'), html`<details open><summary>Experiments</summary>
      <ul>${item(free)}</ul><h2>See how it works</h2><ul>${all.filter(one => !one.violation).map(item)}</ul>
      <h2>Break a rule</h2><ul>${all.filter(one => one.violation).map(item)}</ul>
      ${timelines.length ? html`<h2>Simulator</h2>` : ''}<ul>${timelines.map(timeline)}</ul></details>`);
    $('experiments').firstElementChild.open = !narrow.matches;
  }

  /** Draws the parts that depend on the experiment and the mode. */
  reset() {
    const { lab } = this;
    const { experiment, mode } = lab;
    this.drawExperiments();
    render($('intro'), html`<h2>${experiment.question}</h2><p>${experiment.text ?? 'Select a member, a message or a link, and see what happens. Drag a line across the ring to split the network.'}</p>
      ${experiment.id === 'free' ? html`<p class="choices"><label>Members <select id="member-choice">${[1, 2, 3, 4, 5, 6, 7].map(count => html`<option ${count === lab.scenario.members ? 'selected' : ''}>${count}</option>`)}</select></label>
      <button type="button" data-seed="next">New random seed</button><button type="button" data-act="add">Add a learner</button></p>` : ''}`);
    $('tools').hidden = $('violation').hidden = lab.isRecording;
    $('rings').replaceChildren();
    const isComparison = mode === 'compare';
    $('rings').classList.toggle('comparison', isComparison);
    this.ring = new Ring($('rings'), isComparison ? 'Rule broken' : '');
    this.reference = isComparison ? new Ring($('rings'), 'Rule holds') : null;
    this.reference?.element.classList.add('reference');
    this.reference?.svg.setAttribute('aria-disabled', 'true');
    this.drawnState = null;
    this.showSearch('');
    this.drawRule();
  }

  scrollToTop() {
    for (const panel of document.querySelectorAll('main, #stage, #side'))
      panel.scrollTop = 0;
  }

  async drawRule() {
    const { lab } = this;
    const { experiment, mode, scenario, rule } = lab;
    const segment = (name, label) => html`<button type="button" data-mode="${name}" aria-pressed="${mode === name}">${label}</button>`;
    const option = ({ id, name }) => html`<option value="${id}" ${id === scenario.rule ? 'selected' : ''}>${name}</option>`;
    const group = topic => html`<optgroup label="${topic}">${lab.rules.filter(one => one.topic === topic).map(option)}</optgroup>`;
    const choice = lab.rules ? html`<label class="rule-choice">${rule ? '' : 'Break a rule '}<select id="rule-choice" aria-label="Rule">
      <option value="">${rule ? 'No broken rule' : 'All rules hold'}</option>${[...new Set(lab.rules.map(one => one.topic))].sort().map(group)}</select></label>` : '';
    const codes = [...new Set([rule?.code, experiment.code])].filter(Boolean);
    const source = await Promise.all(codes.map(code => ruleCode(code, code === rule?.code && mode !== 'intact' ? rule.id : null)));
    if (mode !== lab.mode || scenario !== lab.scenario || experiment !== lab.experiment)
      return;
    const isFree = experiment.id === 'free';
    render($('rule'), html`${scenario.rule ? html`<div class="segments" role="group" aria-label="Rule">${segment('broken', 'Rule broken')}${segment('intact', 'Rule holds')}${segment('compare', 'Compare')}</div>` : ''}
      ${isFree ? choice : ''}
      ${isFree && rule ? html`<p class="choices"><button type="button" data-search="1">Find a counterexample</button><button type="button" data-example="1">Show an example</button></p><p id="search" role="status"></p>` : ''}`);
    render($('source'), html`${source}${experiment.paper ? html`<p class="paper">${experiment.paper}</p>` : ''}`);
  }

  draw() {
    const { lab } = this;
    const { run, at } = lab;
    const state = run.stateAt(at);
    if (!state || !this.ring)
      return;
    this.ring.draw(state, at);
    const other = this.reference && lab.other.stateAt(at);
    if (other)
      this.reference.draw(other, at);
    render($('clock'), seconds(at));
    $('play').textContent = lab.player.isPlaying ? '❚❚' : '▶';
    $('play').setAttribute('aria-label', lab.player.isPlaying ? 'Pause' : 'Play');
    const end = at <= lab.experiment.end ? lab.experiment.end : Math.ceil(at / 5000 + 0.2) * 5000;
    $('time').max = end;
    $('time').value = at;
    $('undo').disabled = lab.undone.length === 0;
    $('time').setAttribute('aria-valuetext', seconds(at));
    this.drawCaption(at);
    if (state === this.drawnState && other === this.drawnOther && end === this.drawnEnd)
      return;
    [this.drawnState, this.drawnOther, this.drawnEnd] = [state, other, end];
    render($('logs'), html`${logs(state, other ? 'Logs: rule broken' : 'Logs', lab.isRecording ? 1 : 2)}${other ? logs(other, 'Logs: rule holds') : ''}${legend}`);
    this.drawViolation(run.violationsAt(at));
    this.drawEvents(at);
    this.drawMarks(end);
  }

  /** Draws the caption for the current step of the experiment, or the result once the experiment has finished. */
  drawCaption(at) {
    const { lab } = this;
    const { experiment, mode } = lab;
    if (!lab.followsExperiment) {
      const latest = lab.run.events.findLast(event => event.at <= at && event.type !== 'vote');
      const start = lab.isRecording ? 'These are the last steps of the test.' : 'The cluster has no leader yet.';
      render($('caption'), html`<p>${latest?.text ?? start}</p>`);
      return;
    }
    const step = experiment.steps.findLast(([from]) => from <= at);
    // Check the actual violations regardless of the mode, because the user may have broken the rule in the source code.
    const isViolated = lab.run.violationsAt(at).some(violation => violation.rule === experiment.violation);
    const result = at >= experiment.end && (isViolated ? experiment.broken : experiment.intact);
    const next = this.experiments[this.experiments.indexOf(this.experiments.find(one => one.id === experiment.id)) + 1];
    const otherMode = mode === 'intact' ? 'broken' : 'intact';
    const buttons = at < experiment.end ? '' : html`<p class="choices"><button type="button" data-again="1">Replay</button>${experiment.violation ? html`<button type="button" data-mode="${otherMode}">Try it with the rule ${otherMode}</button>` : ''}
      ${next ? html`<button type="button" class="primary" data-next="${next.id}">Next: ${next.question}</button>` : ''}</p>`;
    render($('caption'), html`<p class="${result ? (isViolated ? 'bad' : 'good') : ''}">${result || step[1]}</p>${buttons}`);
  }

  drawViolation(violations) {
    const [main] = violations.toSorted((one, other) => severity[one.severity] - severity[other.severity] || one.at - other.at);
    const cause = violations.find(one => one.severity === 'cause');
    const item = (label, violation) => html`<button type="button" data-go="${violation.at}"><b>${label}: ${violation.rule}</b><span>${violation.observation}</span></button>`;
    $('violation').className = main ? (main.severity === 'cause' ? 'warning' : 'broken') : '';
    render($('violation'), main
      ? html`${cause && cause !== main ? item('Cause', cause) : ''}${item(main.severity === 'cause' ? 'Cause' : 'Damage', main)}<p>Expected: ${main.explanation}</p>`
      : html`<p>✓ No violation</p>`);
    if (main && main !== this.announced) {
      this.announced = main;
      this.announce(`Violation: ${main.rule}`);
    }
  }

  drawEvents(at) {
    const shown = this.lab.run.events.filter(event => event.at <= at && event.type !== 'violation').slice(-EVENTS_SHOWN).reverse();
    render($('events'), html`<h2>Events</h2><ol>${shown.map(event => html`<li><button type="button" data-go="${event.at}" class="${event.type}"><time>${seconds(event.at)}</time>${event.text}</button></li>`)}</ol>`);
    const latest = shown.find(event => event.type === 'leader' || event.type === 'commit');
    if (latest && latest !== this.lastAnnounced) {
      this.lastAnnounced = latest;
      this.announce(latest.text);
    }
  }

  drawMarks(end) {
    const marks = this.lab.run.events.filter(event => ['leader', 'action', 'violation'].includes(event.type) && event.at <= end);
    render($('marks'), marks.map(event => html`<i class="${event.type} ${event.severity ?? ''}" style="left:${(100 * event.at / end).toFixed(2)}%"></i>`).join(''));
  }

  announce(text) { $('announcer').textContent = text; }

  /** Shows a notice for some seconds. It has a row of its own, so it covers nothing. */
  notify(text) {
    $('notice').textContent = text;
    clearTimeout(this.noticeTimer);
    this.noticeTimer = setTimeout(() => $('notice').replaceChildren(), NOTICE_MS);
  }

  showSearch(text) {
    if ($('search'))
      $('search').textContent = text;
  }

  showInvalidLink(reason) { openDialog(html`<h2 id="dialog-title">This link is invalid</h2><p>${reason}</p>`); }

  fail(message) {
    render($('caption'), html`<p class="bad">The lab cannot start: ${message}</p><p>It needs a browser from 2023 or later, with WebAssembly.</p>`);
  }

  help() {
    const key = (keys, text) => html`<dt>${keys.split(' ').map(one => html`<kbd>${one}</kbd>`)}</dt><dd>${text}</dd>`;
    openDialog(html`<h2 id="dialog-title">What you see</h2>
      <p>Each circle is a member of a cluster that keeps the same log everywhere. The members run the code of the real datastore; only their clocks, disks and network are simulated.</p>
      <dl class="roles">
        <dt><span class="badge follower">F</span></dt><dd>follower: copies the log of the leader. The arc is its election timer.</dd>
        <dt><span class="badge precandidate">P</span></dt><dd>pre-candidate: asks who would vote for it. This step is an addition to the Raft paper.</dd>
        <dt><span class="badge candidate">C</span></dt><dd>candidate: requests votes in a new term.</dd>
        <dt><span class="badge leader">L</span></dt><dd>leader: accepts writes and replicates them.</dd></dl>
      <p>Squares are requests, circles are responses, and small gray dots are heartbeats. Select a member, a message or a link to act on it.</p>
      <h2>Keys</h2><dl class="keys">${key('space', 'play or pause')}${key('← →', 'previous or next event')}${key('n v', 'next election, next violation')}
      ${key('tab enter', 'select a member, a message or a link, and open its menu')}${key('1 … 7', 'select a member')}${key('t k p s i', 'trigger its election timeout, crash, cut the power, start, isolate')}${key('w', 'write to the selected member, or to the leader')}
      ${key('x h', 'split or repair the network')}${key('b', 'break the rule, or repair it')}${key('u', 'undo')}</dl>
      <p>“Copy link” copies a URL that reproduces the current state.</p>`);
  }
}
