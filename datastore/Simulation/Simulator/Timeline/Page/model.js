// SPDX-License-Identifier: Apache-2.0

'use strict';
// Converts the JSON data from TimelineRecorder into items that can be drawn, selected and searched.

const Roles = ['Follower', 'PreCandidate', 'Candidate', 'Leader'];
const RoleLetters = ['F', 'P', 'C', 'L'];
const Cluster = -1;

// Maps a MessageKind name to its family. Messages in the same family share a colour.
function familyOf(kind) {
  if (/vote/i.test(kind)) return 'vote';
  if (/append/i.test(kind)) return 'append';
  if (/heartbeat/i.test(kind)) return 'heartbeat';
  if (/snapshot/i.test(kind)) return 'snapshot';
  return 'other';
}

// Each item has a type, a time (at), its position in the recording (order), and a member (its lane, or Cluster).
// An item that a member has produced also has its step (see steps.js).
// A message also has: to, kind, detail, arrivals [{at, order, step}], losses [{at, order, reason}], and the time of its last event (end).
class Run {
  constructor(json) {
    this.seed = json.seed;
    this.description = json.description;
    this.opensAtViolation = json.opensAtViolation === true;
    this.members = json.members;
    this.items = [];
    this.messages = [];
    this.states = json.members.map(() => []);
    this.elections = [];
    this.victories = [];
    this.faults = [];
    this.violations = [];
    this.kinds = new Map();
    this.born = json.members.map(() => null);
    this.begin = json.events.length ? json.events[0][1] : 0;
    this.end = this.begin;
    this.read(json.events, json.words);
    this.messages.forEach(message => this.close(message));
    this.items.forEach((item, index) => { item.index = index; });
    // The first start of a member is not shown, because its lane begins there.
    const starts = item => item.type === 'up' && !item.before?.down;
    this.sides = this.items.filter(item => !['message', 'state', 'lane'].includes(item.type) && !starts(item));
    this.blocks = blocksOf(this.messages);
  }

  read(events, words) {
    const byNumber = new Map();
    const steps = new Steps();
    const add = item => {
      this.items.push(item);
      steps.addResult(item);
      return item;
    };
    events.forEach(([letter, at, ...rest], order) => {
      this.end = Math.max(this.end, at);
      switch (letter) {
        case 'n':
          this.born[rest[0]] ??= at;
          add({ type: 'lane', at, order, member: rest[0] });
          break;
        case 'x':
          steps.discardInputs(rest[0]);
          this.stand(add({ type: 'down', at, order, member: rest[0], text: words[rest[1]] }), { down: true });
          break;
        case 'u':
          steps.discardInputs(rest[0]);
          this.stand(add({ type: 'up', at, order, member: rest[0], text: 'restarts' }), { down: false, role: 0 });
          break;
        case 's': {
          const kind = words[rest[3]];
          const message = add({
            type: 'message', at, order, number: rest[0], member: rest[1], to: rest[2], kind, detail: words[rest[4]],
            family: familyOf(kind), isResponse: /response/i.test(kind), arrivals: [], losses: [],
          });
          byNumber.set(message.number, message);
          this.messages.push(message);
          this.kinds.set(kind, (this.kinds.get(kind) ?? 0) + 1);
          break;
        }
        case 'd': {
          const message = byNumber.get(rest[0]);
          if (!message) break;
          message.arrivals.push({ at, order, step: steps.next(message.to) });
          steps.next(message.to).messages.push(message);
          break;
        }
        case 't':
          steps.next(rest[0]).hasTick = true;
          break;
        case 'w':
          steps.addWrite(rest[0], rest[1]);
          break;
        case 'b':
          steps.begin(rest[0], rest[1]);
          break;
        case 'e':
          steps.end();
          break;
        case 'l':
          byNumber.get(rest[0])?.losses.push({ at, order, reason: words[rest[1]] });
          break;
        case 'r': {
          const [member, role, term, base, last, commit, applied] = rest;
          const state = add({ type: 'state', at, order, member });
          this.stand(state, { down: false, role, term, base, last, commit, applied });
          this.noticeElection(state);
          break;
        }
        case 'f':
          this.faults.push(add({ type: 'fault', at, order, member: rest[0], text: words[rest[1]] }));
          break;
        case 'o':
          add({ type: 'note', at, order, member: rest[0], text: words[rest[1]] });
          break;
        case 'v':
          this.violations.push(add({ type: 'violation', at, order, member: rest[0], rule: words[rest[1]], text: words[rest[2]] }));
          break;
        default:
          throw new Error(`unknown event type: ${letter}`);
      }
    });
  }

  // Records the member's new state in the item.
  stand(item, changed) {
    const states = this.states[item.member];
    const before = states.at(-1);
    const nothing = { down: false, role: 0, term: 0, base: 0, last: 0, commit: 0, applied: 0 };
    const { down, role, term, base, last, commit, applied } = before ?? nothing;
    Object.assign(item, { down, role, term, base, last, commit, applied }, changed, { before });
    this.born[item.member] ??= item.at;
    states.push(item);
  }

  noticeElection(state) {
    const before = state.before;
    if (state.role === 2 && (before?.role !== 2 || before.term !== state.term)) this.elections.push(state);
    if (state.role === 3 && (before?.role !== 3 || before.term !== state.term)) this.victories.push(state);
  }

  close(message) {
    message.inFlight = message.arrivals.length + message.losses.length === 0;
    message.end = Math.max(message.at, ...message.arrivals.map(one => one.at), ...message.losses.map(one => one.at));
    if (message.inFlight) message.end = this.end;
    // Draw a message that never arrives as a short arrow, instead of extending it to the end of the run.
    message.drawnUntil = message.inFlight ? message.at : message.end;
  }

  nameOf(member) { return member === Cluster ? 'the cluster' : `member ${this.members[member]}`; }

  // Returns a member's state at the given time, or null if no state had been recorded by then.
  standing(member, at) {
    const states = this.states[member];
    const after = firstIndex(states, state => state.at > at);
    return after ? states[after - 1] : null;
  }

  // Returns the messages that are in flight at any point in the given interval.
  messagesBetween(from, to) {
    const found = [];
    for (let block = 0; block < this.blocks.length && this.blocks[block].first <= to; block++) {
      if (this.blocks[block].last < from) continue;
      const end = Math.min((block + 1) * BlockSize, this.messages.length);
      for (let index = block * BlockSize; index < end; index++) {
        const message = this.messages[index];
        if (message.at <= to && message.drawnUntil >= from) found.push(message);
      }
    }
    return found;
  }

  titleOf(item) {
    switch (item.type) {
      case 'message': return `${item.kind} ${this.members[item.member]} → ${this.members[item.to]}`;
      case 'state': return `${this.nameOf(item.member)} ${changeOf(item)}`;
      case 'lane': return `${this.nameOf(item.member)} joins`;
      case 'down': return `${this.nameOf(item.member)} stops: ${item.text}`;
      case 'up': return `${this.nameOf(item.member)} ${item.before?.down ? 'restarts' : 'starts'}`;
      case 'violation': return `violation: ${item.rule}`;
      default: return item.text;
    }
  }

  // Returns the searchable text of an item, in lower case.
  textOf(item) {
    const losses = item.losses?.map(loss => `lost ${loss.reason}`).join(' ') ?? '';
    const state = item.type === 'state' ? `${Roles[item.role]} term ${item.term} log ${item.last} commit ${item.commit}` : '';
    const to = item.to === undefined ? '' : this.nameOf(item.to);
    return `${item.type} ${this.nameOf(item.member)} ${to} ${this.titleOf(item)} ${item.detail ?? ''} ${item.text ?? ''} ${state} ${losses}`
      .toLowerCase();
  }
}

function changeOf(state) {
  const before = state.before;
  if (!before || before.role !== state.role || before.down) return `is ${Roles[state.role]} in term ${state.term}`;
  if (before.term !== state.term) return `moves to term ${state.term}`;
  if (before.base !== state.base) return `has a snapshot up to ${state.base}`;
  if (state.last < before.last) return `truncates its log from ${before.last} to ${state.last}`;
  if (before.last !== state.last) return `log ${before.last} → ${state.last}`;
  if (before.commit !== state.commit) return `commit ${before.commit} → ${state.commit}`;
  return `applied ${before.applied} → ${state.applied}`;
}

// Messages are grouped into blocks in send order. Each block stores the time of its last event, so range queries can skip it.
const BlockSize = 256;
function blocksOf(messages) {
  const blocks = [];
  for (let start = 0; start < messages.length; start += BlockSize) {
    const block = messages.slice(start, start + BlockSize);
    blocks.push({ first: block[0].at, last: block.reduce((last, message) => Math.max(last, message.drawnUntil), 0) });
  }
  return blocks;
}

// Binary search: returns the first index in a sorted array for which the test is true, or the length of the array.
function firstIndex(sorted, test) {
  let low = 0, high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (test(sorted[middle])) high = middle; else low = middle + 1;
  }
  return low;
}
