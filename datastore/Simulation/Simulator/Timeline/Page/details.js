// SPDX-License-Identifier: Apache-2.0

// The side panel. It shows the details and consequences of the selected event, or a summary of the run.

const StoryItemsMax = 400;

class Details {
  constructor(element, run, choose) { Object.assign(this, { element, run, choose }); }

  show(item) {
    this.element.replaceChildren();
    if (item) this.showItem(item); else this.showRun();
    this.element.scrollTop = 0;
  }

  showItem(item) {
    const { run } = this;
    this.add('button', '← summary', 'back').addEventListener('click', () => this.choose(null));
    this.add('p', item.type === 'state' ? 'state change' : item.type, `type ${item.family ?? item.type}`);
    const title = run.titleOf(item);
    this.add('h2', title.length > 120 ? `${title.slice(0, 119)}…` : title);
    if (item.type === 'message') this.showMessage(item);
    else if (item.type === 'state' || item.type === 'down' || item.type === 'up') this.showState(item);
    else this.fields([['at', clock(item.at)], ['where', run.nameOf(item.member)], ['event', item.text ?? '']]);
  }

  showMessage(message) {
    const { run } = this;
    this.fields([
      ['kind', message.kind],
      ['from', run.nameOf(message.member)],
      ['to', run.nameOf(message.to)],
      ['sent', clock(message.at)],
      ...message.arrivals.map(arrival => ['delivered', `${clock(arrival.at)}, after ${duration(arrival.at - message.at)}`]),
      ...message.losses.map(loss => ['lost', `${clock(loss.at)}: ${loss.reason}`]),
      ...(message.inFlight ? [['outcome', 'in flight at the end of the run']] : []),
      ['number', message.number],
    ]);
    this.fields(fieldsOf(message.detail));
    this.showCause(message.step);
    for (const { step } of message.arrivals) this.showResults(step, `Next at ${run.nameOf(message.to)}`);
  }

  // A step can have several inputs, and the recording does not say which of them has decided.
  showCause(step) {
    if (!step) return;
    const earlier = [...step.writers].flatMap(writer => writer.messages);
    const others = [step.hasTick && 'A tick of the timer.', step.writers.size > 0 && 'The disk has completed a write.'].filter(Boolean);
    const inputs = step.messages.length + others.length;
    this.add('h3', inputs > 1 ? 'Cause: the inputs of this step' : 'Cause');
    this.events(step.messages);
    for (const text of inputs ? others : ['A request of a client, or the end of other work.']) this.add('p', text, 'nothing');
    this.list('The write began after', earlier);
  }

  showResults(step, title, except) {
    const later = [...step.continuations].flatMap(continuation => continuation.results);
    this.list(title, step.results.filter(item => item !== except), later.length || except ? '' : 'No change of state and no message.');
    this.list('Once its write was on disk', later);
  }

  showState(state) {
    const before = state.before ?? {};
    const row = (name, now, then) => [name, then === undefined || then === now ? `${now}` : `${then} → ${now}`, then !== undefined && then !== now];
    const role = one => (one.down === undefined ? undefined : one.down ? 'down' : Roles[one.role]);
    this.fields([
      ['at', clock(state.at)],
      ...(state.text ? [['reason', state.text]] : []),
      row('role', role(state), role(before)),
      row('term', state.term, before.term),
      row('log after', state.base, before.base),
      row('log last', state.last, before.last),
      row('commit', state.commit, before.commit),
      row('applied', state.applied, before.applied),
    ]);
    this.showCause(state.step);
    if (state.step) this.showResults(state.step, 'In the same step', state);
  }

  showRun() {
    const { run } = this;
    this.add('h2', 'Summary');
    const lost = run.messages.filter(message => message.losses.length).length;
    this.fields([
      ['duration', clock(run.end - run.begin)],
      ['members', run.members.length],
      ['elections', `${run.elections.length}, won ${run.victories.length}`],
      ['highest term', run.states.flat().reduce((most, state) => Math.max(most, state.term), 0)],
      ['messages', `${run.messages.length.toLocaleString('en')}, lost ${lost.toLocaleString('en')}`],
      ['faults', run.faults.length],
      ['violations', run.violations.length],
    ]);
    const story = [...run.elections, ...run.victories, ...run.faults, ...run.violations].sort((a, b) => a.order - b.order);
    this.list(story.length > StoryItemsMax ? `Main events (the last ${StoryItemsMax} of ${story.length})` : 'Main events', story.slice(-StoryItemsMax), 'No elections, faults or violations.');
  }

  add(tag, text, className = '', parent = this.element) {
    const element = document.createElement(tag);
    element.textContent = text;
    if (className) element.className = className;
    return parent.appendChild(element);
  }

  fields(rows) {
    const table = this.add('dl', '');
    for (const [name, value, changed] of rows) {
      this.add('dt', name, '', table);
      this.add('dd', value, changed ? 'changed' : '', table);
    }
  }

  list(title, items, otherwise) {
    if (!items.length && !otherwise) return;
    this.add('h3', title);
    if (!items.length) this.add('p', otherwise, 'nothing');
    this.events(items);
  }

  events(items) {
    const list = this.add('ol', '', 'events');
    for (const item of items) {
      const button = this.add('button', '', `event ${item.family ?? item.type}`, this.add('li', '', '', list));
      this.add('span', this.signOf(item), `mark role-${item.type === 'state' ? Roles[item.role].toLowerCase() : item.type}`, button);
      this.add('span', this.run.titleOf(item), 'what', button);
      this.add('time', clock(item.at), '', button);
      button.type = 'button';
      button.addEventListener('click', () => this.choose(item));
    }
  }

  signOf(item) {
    return { message: '→', state: RoleLetters[item.role], fault: '◆', down: '✕', up: '▲', violation: '⚑', lane: '┬' }[item.type] ?? '●';
  }
}

// Converts details such as "term 3, index 12" to table rows. Any other text is shown unchanged.
function fieldsOf(detail) {
  if (!detail) return [];
  const parts = detail.split(/,\s+|;\s+/);
  const pairs = parts.map(part => part.match(/^([A-Za-z][A-Za-z ]*?)(?:[=:] ?| )(\S+)$/));
  return pairs.some(Boolean) ? pairs.map((pair, place) => (pair ? [pair[1], pair[2]] : ['', parts[place]])) : [['detail', detail]];
}
