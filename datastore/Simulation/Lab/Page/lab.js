// SPDX-License-Identifier: Apache-2.0

import { addAction, leaderOf, linkActions, memberActions, messageActions, repairActions, splitAction } from 'lab/actions.js';
import { file } from 'lab/code.js';
import { listenToDrags } from 'lab/drag.js';
import * as engine from 'lab/engine.js';
import { $ } from 'lab/html.js';
import { listenToKeys } from 'lab/keys.js';
import { closeMenu, openDialog, openMenu } from 'lab/menu.js';
import { Player } from 'lab/player.js';
import { isRecording, readRecording } from 'lab/recording.js';
import { Run } from 'lab/run.js';
import * as scenario from 'lab/scenario.js';
import { switchScheme } from 'lab/scheme.js';
import { View } from 'lab/view.js';

const LOOKAHEAD_MS = 3000;
const SEARCH_MS = 20_000;
const SEARCH_BATCH = 5;
const experiments = JSON.parse($('experiment-data').textContent);
const freePlay = { id: 'free', question: 'Free play', link: 'members=3' };

/** The state of the page. */
class Lab {
  run = new Run('main');
  other = new Run('other'); // the same actions with all rules intact, for comparison
  at = 0;
  until = null; // the time at which playback next pauses
  experiment = null;
  mode = 'intact'; // or 'broken' or 'compare'
  scenario = scenario.parse('');
  undone = [];

  constructor() {
    this.player = new Player(this);
    this.view = new View(this, [freePlay, ...experiments]);
  }

  get rule() { return this.rules?.find(rule => rule.id === this.scenario.rule); }

  get state() { return this.run.stateAt(this.at); }

  get isRecording() { return this.experiment?.id === 'recording'; }

  get isEnd() { return this.experiment?.steps && this.at >= this.experiment.end; }

  /** Whether the run is that of an experiment without further actions, so that its captions are true. */
  get followsExperiment() { return !!this.experiment.steps && scenario.haveSameInput(this.scenario, scenario.parse(this.experiment.link)); }

  async open(experiment) {
    const parsed = scenario.parse(experiment.link);
    this.experiment = { ...experiment, end: parsed.at };
    this.view.scrollToTop();
    await this.load({ ...parsed, at: 0 }, parsed.at || null);
  }

  /** Loads a scenario and seeks to the time given in the scenario. */
  async load(parsed, until = null) {
    closeMenu();
    this.player.isPlaying = false;
    this.scenario = parsed;
    this.mode = !parsed.rule ? 'intact' : ['intact', 'compare'].includes(parsed.mode) ? parsed.mode : 'broken';
    this.undone = [];
    this.until = until;
    this.view.notify('');
    this.view.reset();
    await this.replay(0, parsed.at);
    const violation = this.run.events.find(event => event.type === 'violation');
    this.turningPoint = Math.max(0, (violation?.at ?? 0) - 400);
    this.player.isPlaying = true;
  }

  /** Opens a link. If the link is invalid, explains why and keeps the current run. */
  async openLink(link) {
    if (isRecording(link))
      return this.openRecording(link);
    const parsed = scenario.parse(link);
    try {
      await engine.validate(link, parsed.script.at(-1)?.at ?? 0);
    } catch (error) {
      this.view.showInvalidLink(error.message);
      return;
    }
    const known = experiments.find(one => one.id === parsed.experiment || scenario.haveSameInput(scenario.parse(one.link), parsed));
    this.experiment = known ? { ...known, end: scenario.parse(known.link).at } : freePlay;
    await this.load(parsed, parsed.at < this.experiment.end ? this.experiment.end : null);
    this.player.isPlaying = !!known && parsed.at === 0; // as after a click on the experiment
    this.view.draw();
    if (parsed.state && this.state.hash !== parsed.state)
      this.view.notify('The consensus core has changed since this link was made, so this run may differ from the original.');
  }

  /** Shows the final state of a failed test. The user can move through its steps, but cannot change them. */
  async openRecording(link) {
    const recording = await readRecording(link).catch(() => null);
    if (!recording)
      return this.view.showInvalidLink('The recording cannot be read. Check that you have copied the whole link.');
    closeMenu();
    this.player.isPlaying = false;
    Object.assign(this, { experiment: recording, scenario: scenario.parse(''), mode: 'intact', undone: [], until: null });
    this.run.adopt(recording.frames);
    this.view.reset();
    this.show(recording.end);
  }

  /** Recomputes the run from the given time, for example after a new action. */
  async replay(from, at = this.at) {
    const end = Math.max(at, this.experiment?.end ?? 0) + LOOKAHEAD_MS;
    const rule = this.mode === 'intact' ? '' : this.scenario.rule;
    await this.run.start({ ...this.scenario, rule }, from, end);
    if (this.mode === 'compare')
      await this.other.start({ ...this.scenario, rule: '' }, 0, end);
    this.show(at);
    history.replaceState(null, '', `#${this.link()}`); // a reload returns to this run
  }

  async extend(until) {
    if (this.isRecording)
      return;
    await this.run.extend(until);
    if (this.mode === 'compare')
      await this.other.extend(until);
  }

  show(at) {
    this.at = Math.max(0, Math.min(at, this.run.end));
    this.view.draw();
  }

  /** Inserts actions at the current time. The WORD placeholder becomes a new value. Later actions are dropped; undo restores them. */
  async act(...actions) {
    if (this.isRecording)
      return this.view.notify('A recorded test cannot be changed.');
    const at = Math.ceil(this.at);
    const kept = this.scenario.script.filter(action => action.at <= at);
    actions = actions.map(action => action.replace('WORD', scenario.nextWord(kept)));
    this.undone.push({ script: this.scenario.script, at: this.at, until: this.until });
    if (kept.length < this.scenario.script.length)
      this.view.notify('Your action replaced the later ones. Undo restores them.');
    this.scenario = { ...this.scenario, script: [...kept, ...actions.map(what => ({ at, what }))] };
    this.until = null;
    try {
      await this.replay(at, at);
    } catch (error) {
      await this.undo();
      this.view.notify(`The action failed: ${error.message}`);
      return;
    }
    this.player.isPlaying = true;
    this.view.draw();
  }

  async undo() {
    const before = this.undone.pop();
    if (!before)
      return;
    this.scenario = { ...this.scenario, script: before.script };
    this.until = before.until;
    this.view.notify('');
    await this.replay(0, before.at);
  }

  /**
   * Replays the same actions with the rule broken or intact. If the experiment has finished, rewinds to the point where the rule matters.
   */
  async setMode(mode) {
    this.player.isPlaying = false;
    this.mode = mode;
    const at = this.isEnd ? this.turningPoint : this.at;
    this.until = at < this.experiment.end ? this.experiment.end : null;
    this.view.reset();
    this.view.scrollToTop(); // on a phone, the ring is above the buttons
    await this.replay(0, at);
    this.player.isPlaying = true;
  }

  async setRule(id) {
    this.experiment = freePlay; // the text of a counterexample no longer applies
    this.scenario = { ...this.scenario, rule: id };
    this.mode = id ? 'broken' : 'intact';
    this.view.reset();
    await this.replay(0);
  }

  /** Starts free play again with other settings. */
  async restart(settings) {
    this.experiment = freePlay;
    await this.load({ ...this.scenario, ...settings, script: [], at: 0 });
  }

  /** Opens the experiment that breaks the current rule, or its example. */
  showExample() {
    const { id, example } = this.rule;
    const known = experiments.find(one => scenario.parse(one.link).rule === id);
    return this.open(known ?? { ...freePlay, link: `rule=${id}&${example}` });
  }

  /** Tries random scripts until one produces a counterexample. Another search or a change to the scenario cancels the search. */
  async search(milliseconds = SEARCH_MS) {
    const { rule, scenario: original } = this;
    this.pause();
    const deadline = performance.now() + milliseconds;
    const search = this.searching = {};
    let runs = 0;
    for (; performance.now() < deadline; runs += SEARCH_BATCH) {
      this.view.showSearch(`Searching: ${runs} random runs so far`);
      const link = await engine.search(rule.id, runs + 1, SEARCH_BATCH);
      this.view.showSearch('');
      if (this.searching !== search || this.scenario !== original)
        return;
      if (link)
        return this.open({ ...freePlay, link, text: 'The search found this counterexample among random runs, then removed the unnecessary actions.' });
    }
    this.view.showSearch(`The search has found no counterexample in ${runs} random runs. That does not make the rule unnecessary: `
      + '“Show an example” opens a known run that needs it.');
  }

  link() {
    if (this.isRecording)
      return this.experiment.link.slice(1);
    const mode = this.scenario.rule && this.mode !== 'broken' ? this.mode : '';
    const experiment = this.experiment.steps && !this.followsExperiment ? this.experiment.id : '';
    return scenario.format({ ...this.scenario, at: this.at, state: this.state?.hash, mode, experiment });
  }

  async share() {
    history.replaceState(null, '', `#${this.link()}`);
    const isCopied = await navigator.clipboard?.writeText(location.href).then(() => true, () => false);
    this.view.notify(isCopied ? 'Link copied.' : 'Copy the link from the address bar.');
  }

  play() {
    if (this.followsExperiment && !this.isEnd)
      this.until = this.experiment.end;
    this.player.isPlaying = !this.player.isPlaying;
    this.view.draw();
  }

  step(direction) {
    this.player.isPlaying = false;
    this.until = null;
    // An experiment also stops at each of its captions, and at its conclusion.
    const captions = this.followsExperiment ? [...this.experiment.steps.map(([from]) => from), this.experiment.end] : [];
    const stops = [0, this.run.neighbour(this.at, direction), ...captions].filter(at => at !== null && (at - this.at) * direction > 0);
    if (stops.length > 0)
      this.show(direction > 0 ? Math.min(...stops) : Math.max(...stops));
    this.view.draw();
    this.extend(this.at + LOOKAHEAD_MS);
  }

  /** Jumps to the next event of a type. */
  jump(type) {
    const event = this.run.events.find(one => one.at > this.at && one.type === type) ?? this.run.events.find(one => one.type === type);
    this.player.isPlaying = false;
    if (event)
      this.show(event.at);
  }

  openMemberMenu(id) {
    this.pause();
    openMenu(document.querySelector(`[data-member="${id}"]`), `Member ${id}`, memberActions(this.state, id), action => this.act(action));
  }

  pause() {
    this.player.isPlaying = false;
    this.view.draw();
  }

  /** Runs an action of a member's menu by its key. */
  actOn(id, key) {
    const [, action] = memberActions(this.state, id).find(([, , shortcut]) => shortcut === key) ?? [];
    this.actOrExplain(action, `This key does not apply to member ${id} now. Press Enter for its menu.`);
  }

  actOrExplain(action, obstacle) { return action ? this.act(action) : this.view.notify(obstacle); }

  /** Runs a toolbar action. */
  tool(name) {
    const leader = leaderOf(this.state)?.id;
    const follower = this.state.members.find(member => !['stopped', 'leader'].includes(member.role) && member.kind === 'voter')?.id;
    const actions = {
      put: () => this.act('put WORD'),
      add: () => this.actOrExplain(addAction(this.state), 'The lab has no space for another member.'),
      timeout: () => this.actOrExplain(follower && `timeout ${follower}`, 'No other voter is running that could start an election.'),
      crash: () => this.actOrExplain(leader && `crash ${leader}`, 'There is no leader now.'),
      power: () => this.actOrExplain(leader && `power ${leader}`, 'There is no leader now.'),
      split: () => this.actOrExplain(splitAction(this.state), 'A single member has no network to split.'),
      heal: () => this.act(...repairActions(this.state)),
      undo: () => this.undo(),
    };
    actions[name]();
  }
}

const lab = window.lab = new Lab();

$('experiments').addEventListener('click', event => {
  const { experiment: id, timeline } = event.target.closest('button')?.dataset ?? {};
  if (timeline)
    engine.openTimeline(timeline);
  else if (id)
    lab.open([freePlay, ...experiments].find(one => one.id === id));
});
$('stage').addEventListener('click', event => {
  const button = event.target.closest('[data-act]');
  if (button && lab.state)
    lab.tool(button.dataset.act);
});
$('rings').addEventListener('click', event => {
  const target = event.target.closest('[data-member], [data-message], [data-link]');
  if (!target || target.closest('.reference'))
    return;
  const { member, message, link } = target.dataset;
  if (member)
    return lab.openMemberMenu(Number(member));
  lab.pause();
  if (message && lab.state.messages.some(one => one.id === Number(message)))
    openMenu(target, target.getAttribute('aria-label'), messageActions(lab.state, Number(message)), action => lab.act(action));
  else if (link)
    openMenu(target, `Link between ${link.replace(' ', ' and ')}`, linkActions(lab.state, link), action => lab.act(action));
});
document.addEventListener('click', async event => {
  const button = event.target.closest('[data-code], [data-mode], [data-go], [data-next], [data-search], [data-example], [data-seed], [data-again]');
  if (!button)
    return;
  const { code, mode, go, next } = button.dataset;
  if (code)
    openDialog(await file(code));
  else if (mode)
    lab.setMode(mode);
  else if (go) {
    lab.player.isPlaying = false;
    lab.show(Number(go));
  } else if (next)
    lab.open(experiments.find(one => one.id === next));
  else if (button.dataset.again)
    lab.open(lab.experiment);
  else if (button.dataset.search)
    lab.search();
  else if (button.dataset.example)
    lab.showExample();
  else
    lab.restart({ seed: lab.scenario.seed + 1 });
});
document.addEventListener('change', event => {
  if (event.target.id === 'rule-choice')
    lab.setRule(event.target.value);
  if (event.target.id === 'member-choice')
    lab.restart({ members: Number(event.target.value) });
  if (event.target.id === 'speed')
    lab.player.speed = Number(event.target.value);
});
$('play').addEventListener('click', () => lab.play());
$('back').addEventListener('click', () => lab.step(-1));
$('forward').addEventListener('click', () => lab.step(1));
$('time').addEventListener('input', () => {
  lab.player.isPlaying = false;
  lab.until = null;
  lab.show(Number($('time').value));
});
$('share').addEventListener('click', () => lab.share());
$('scheme').addEventListener('click', switchScheme);
$('help').addEventListener('click', () => lab.view.help());
addEventListener('hashchange', () => lab.openLink(location.hash));
listenToKeys(lab);
listenToDrags(lab, $('rings'));

try {
  await engine.loaded;
  if (location.hash.length > 1)
    await lab.openLink(location.hash);
  if (!lab.state)
    await lab.open(experiments[0]);
  lab.rules = await engine.rules;
  lab.view.reset();
  lab.view.draw();
  document.documentElement.dataset.ready = 'true';
} catch (error) {
  lab.view.fail(error.message);
}
