// SPDX-License-Identifier: Apache-2.0

import * as engine from 'lab/engine.js';
import { format } from 'lab/scenario.js';
import { describe } from 'lab/story.js';

/**
 * The recorded states of a run. The engine computes them ahead of playback, so that seeking does not have to call the engine.
 * A state has these fields: at, hash, members, messages, cut, action, notes and violations.
 */
export class Run {
  constructor(name) {
    this.name = name;
    this.frames = [];
    this.events = [];
    this.end = 0;
    this.generation = 0;
  }

  /** Replays a scenario. States before `from` are kept, because the actions before that time are unchanged. */
  async start(scenario, from, until) {
    const generation = ++this.generation;
    const frames = await engine.start(this.name, format(scenario), from, until, () => generation === this.generation);
    if (generation !== this.generation)
      return;
    this.frames = this.frames.filter(frame => frame.at < from);
    this.events = this.events.filter(event => event.at < from);
    this.append(frames, until);
  }

  /** Replaces the run with frames that were recorded elsewhere. */
  adopt(frames) {
    this.generation++;
    this.frames = [];
    this.events = [];
    this.append(frames, frames.at(-1).at);
    for (const frame of this.frames)
      frame.isNotable = true;
  }

  async extend(until) {
    if (this.isBusy || until <= this.end)
      return;
    this.isBusy = true;
    const generation = this.generation;
    try {
      const frames = await engine.extend(this.name, until, () => generation === this.generation);
      if (generation === this.generation)
        this.append(frames, until);
    } finally {
      this.isBusy = false;
    }
  }

  append(frames, until) {
    for (const frame of frames) {
      const before = this.frames.at(-1);
      const changed = new Map(frame.members?.map(member => [member.id, member]));
      const members = before?.members.filter(member => !changed.has(member.id)) ?? [];
      const state = {
        ...frame,
        members: [...members, ...changed.values()].sort((one, other) => one.id - other.id),
        messages: frame.messages ?? before?.messages ?? [],
        cut: frame.cut ?? before?.cut ?? [],
      };
      const events = describe(before, state);
      state.isNotable = events.length > 0 || state.messages.some(message => message.sent === frame.at && !message.kind.startsWith('Heartbeat'));
      this.frames.push(state);
      this.events.push(...events);
    }
    this.end = until;
  }

  /** Returns the index of the last state at or before the given time. */
  indexAt(at) {
    let low = 0, high = this.frames.length - 1;
    while (low < high) {
      const middle = (low + high + 1) >> 1;
      if (this.frames[middle].at <= at)
        low = middle;
      else
        high = middle - 1;
    }
    return low;
  }

  stateAt(at) { return this.frames[this.indexAt(at)]; }

  /** The time of the next or previous notable state, or null. */
  neighbour(at, direction) {
    const found = direction > 0
      ? this.frames.find(frame => frame.at > at && frame.isNotable)
      : this.frames.findLast(frame => frame.at < at && frame.isNotable);
    return found?.at ?? null;
  }

  violationsAt(at) { return this.events.filter(event => event.type === 'violation' && event.at <= at); }
}
