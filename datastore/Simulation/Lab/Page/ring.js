// SPDX-License-Identifier: Apache-2.0

import { roleLetters, roleNames, termColor } from 'lab/html.js';
import { nameOf } from 'lab/story.js';

const RADIUS = 158;
const SIZE = 38;
const svg = 'http://www.w3.org/2000/svg';

const linkStates = [['', 'connected'], ['half', 'cut in one direction'], ['cut', 'cut']];

const labels = {
  PreVoteRequest: () => 'pre-vote?',
  VoteRequest: () => 'vote?',
  AppendRequest: message => message.word === undefined ? '' : 'append',
  SnapshotRequest: () => 'snapshot',
  TimeoutNow: () => 'campaign now',
};

function create(parent, name, attributes = {}) {
  const element = document.createElementNS(svg, name);
  set(element, attributes);
  parent.append(element);
  return element;
}

function set(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    const text = String(value);
    if (element.getAttribute(name) !== text)
      element.setAttribute(name, text);
  }
}

function write(element, text) {
  if (element.textContent !== text)
    element.textContent = text;
}

/** Draws the members in a circle, with the messages between them. DOM elements are reused across states, so that they keep focus. */
export class Ring {
  constructor(parent, title) {
    this.element = document.createElement('figure');
    this.element.className = 'ring';
    this.caption = document.createElement('figcaption');
    this.caption.textContent = title;
    this.element.append(this.caption);
    this.svg = create(this.element, 'svg', { viewBox: '-245 -216 490 446' });
    this.linkLayer = create(this.svg, 'g', { class: 'links' });
    this.memberLayer = create(this.svg, 'g');
    this.messageLayer = create(this.svg, 'g');
    this.links = new Map();
    this.members = new Map();
    this.messages = new Map();
    parent.append(this.element);
  }

  draw(state, at) {
    const count = state.members.length;
    this.places = new Map(state.members.map((member, i) => {
      const angle = 2 * Math.PI * i / count - Math.PI / 2;
      return [member.id, count === 1 ? { x: 0, y: 0 } : { x: RADIUS * 1.12 * Math.cos(angle), y: RADIUS * Math.sin(angle) }];
    }));
    if (this.state !== state) {
      this.drawLinks(state);
      this.keep(this.members, state.members, member => this.createMember(member));
      this.keep(this.messages, state.messages, message => this.createMessage(message));
      for (const member of state.members)
        this.drawMember(member);
      this.state = state;
    }
    for (const member of state.members)
      this.drawTimer(member, at);
    for (const message of state.messages)
      this.drawMessage(message, at);
  }

  keep(elements, items, add) {
    const ids = new Set(items.map(item => item.id));
    for (const [id, element] of elements) {
      if (!ids.has(id)) {
        element.group.remove();
        elements.delete(id);
      }
    }
    for (const item of items) {
      if (!elements.has(item.id))
        elements.set(item.id, add(item));
    }
  }

  drawLinks({ members, cut }) {
    const isCut = new Set(cut.map(link => link.join()));
    const ids = members.map(member => member.id);
    const links = ids.flatMap(one => ids.filter(other => other > one).map(other => ({ id: `${one} ${other}`, one, other })));
    this.keep(this.links, links, link => this.createLink(link));
    for (const { id, one, other } of links) {
      const { group, target, line } = this.links.get(id);
      const directionsCut = [`${one},${other}`, `${other},${one}`].filter(direction => isCut.has(direction)).length;
      const [type, description] = linkStates[directionsCut];
      const [from, to] = [this.places.get(one), this.places.get(other)];
      const ends = { x1: from.x, y1: from.y, x2: to.x, y2: to.y };
      set(group, { 'aria-label': `link between ${one} and ${other}, ${description}` });
      set(target, ends);
      set(line, { ...ends, class: type });
    }
  }

  createLink({ id }) {
    const group = create(this.linkLayer, 'g', { 'data-link': id, tabindex: 0, role: 'button' });
    return { group, target: create(group, 'line', { class: 'target' }), line: create(group, 'line') };
  }

  createMember({ id }) {
    const group = create(this.memberLayer, 'g', { class: 'member', 'data-member': id, tabindex: 0, role: 'button' });
    create(group, 'circle', { class: 'halo', r: SIZE + 8 });
    const timer = create(group, 'circle', { class: 'timer', r: SIZE + 5, pathLength: 1, transform: 'rotate(-90)' });
    create(group, 'circle', { class: 'body', r: SIZE });
    return {
      group, timer,
      letter: create(group, 'text', { class: 'letter', y: 3 }),
      term: create(group, 'text', { class: 'term', y: 21 }),
      name: create(group, 'text', { class: 'name', y: SIZE + 22 }),
      detail: create(group, 'text', { class: 'detail', y: SIZE + 36 }),
    };
  }

  drawMember(member) {
    const { group, letter, term, name, detail } = this.members.get(member.id);
    const { x, y } = this.places.get(member.id);
    const votes = member.votes ? `${member.votes.length} of ${member.quorum} votes` : '';
    const vote = member.vote && member.vote !== member.id ? `voted for ${member.vote}` : '';
    const kind = { learner: ', learner', none: ', not in the cluster' }[member.kind] ?? '';
    set(group, {
      class: `member ${member.role} ${member.kind}`,
      transform: `translate(${x.toFixed(1)} ${y.toFixed(1)})`,
      'aria-label': `member ${member.id}, ${roleNames[member.role]}, term ${member.term}${votes && `, ${votes}`}${kind}`,
    });
    write(letter, roleLetters[member.role]);
    write(term, `term ${member.term}`);
    write(name, `member ${member.id}`);
    write(detail, votes || (member.role === 'leader' ? '' : kind.slice(2) || vote));
  }

  drawTimer(member, at) {
    const hasTimer = member.role !== 'leader' && member.role !== 'stopped' && member.kind === 'voter';
    const part = hasTimer ? Math.min(1, Math.max(0, (at - member.timerStart) / (member.timerEnd - member.timerStart))) : 0;
    set(this.members.get(member.id).timer, { 'stroke-dasharray': `${part.toFixed(3)} 1` });
  }

  createMessage(message) {
    const isResponse = message.kind.endsWith('Response');
    const type = message.kind.startsWith('Heartbeat') ? 'heartbeat' : message.kind.includes('Vote') ? 'vote' : message.kind.startsWith('Append') ? 'append' : 'other';
    const group = create(this.messageLayer, 'g', {
      class: `message ${type}${message.rejects ? ' rejects' : ''}`, 'data-message': message.id, role: 'button',
      'aria-label': `${message.rejects ? 'rejection' : nameOf(message)} from member ${message.from} to member ${message.to}${message.word ? `: ${message.word}` : ''}`,
    });
    if (type !== 'heartbeat')
      set(group, { tabindex: 0 });
    create(group, 'circle', { class: 'target', r: 20 });
    if (message.word !== undefined) {
      const width = Math.max(20, 10 + 8 * message.word.length);
      create(group, 'rect', { class: 'payload', x: -width / 2, y: -10, width, height: 20, rx: 4, style: `fill:${termColor(message.entryTerm)}` });
      write(create(group, 'text', { class: 'word', y: 4.5 }), message.word || '·');
    } else if (isResponse) {
      create(group, 'circle', { class: 'shape', r: type === 'heartbeat' ? 4 : 8 });
      if (type !== 'heartbeat')
        write(create(group, 'text', { class: 'answer', y: 4 }), message.rejects ? '×' : '✓');
    } else {
      const size = type === 'heartbeat' ? 7 : 14;
      create(group, 'rect', { class: 'shape', x: -size / 2, y: -size / 2, width: size, height: size, rx: 2 });
    }
    const label = labels[message.kind]?.(message);
    if (label && message.word === undefined)
      write(create(group, 'text', { class: 'label', y: -13 }), label);
    return { group };
  }

  drawMessage(message, at) {
    const { group } = this.messages.get(message.id);
    const [from, to] = [this.places.get(message.from), this.places.get(message.to)];
    if (!from || !to)
      return;
    const part = message.arrives < 0 ? 0.5 : Math.min(1, Math.max(0, (at - message.sent) / (message.arrives - message.sent)));
    const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
    const along = (SIZE + 8 + part * (length - 2 * SIZE - 16)) / length;
    // Requests and responses travel on opposite sides of the link.
    const x = from.x + (to.x - from.x) * along - 8 * (to.y - from.y) / length;
    const y = from.y + (to.y - from.y) * along + 8 * (to.x - from.x) / length;
    set(group, {
      transform: `translate(${x.toFixed(1)} ${y.toFixed(1)})`,
      opacity: message.lost ? Math.max(0, 1 - 2 * part).toFixed(2) : 1,
    });
  }
}
