// SPDX-License-Identifier: Apache-2.0

const AHEAD_MS = 3000; // how far the simulation runs ahead of playback
const STEP_MS = 1100; // real time between events if the user prefers reduced motion

/** Advances the displayed time: slowly while events occur, and quickly while there are only heartbeats. */
export class Player {
  constructor(lab) {
    this.lab = lab;
    this.speed = 1;
    this.pace = 0.2;
    this.reduced = matchMedia('(prefers-reduced-motion: reduce)');
    this.isPlaying = false;
    this.last = performance.now();
    this.waited = 0;
    requestAnimationFrame(now => this.tick(now));
  }

  tick(now) {
    const passed = Math.min(now - this.last, 100);
    this.last = now;
    if (this.isPlaying && this.lab.run.frames.length > 0)
      this.advance(passed);
    requestAnimationFrame(next => this.tick(next));
  }

  advance(passed) {
    const { lab } = this;
    const { run } = lab;
    if (run.end < lab.at + AHEAD_MS)
      lab.extend(lab.at + 2 * AHEAD_MS);
    let at;
    if (this.reduced.matches) {
      this.waited += passed * this.speed;
      if (this.waited < STEP_MS)
        return;
      this.waited = 0;
      at = run.neighbour(lab.at, 1) ?? run.end;
    } else {
      // Ease towards the target speed to avoid abrupt changes.
      this.pace += (this.targetPace() - this.pace) * Math.min(1, passed / 180);
      at = lab.at + passed * this.pace * this.speed;
    }
    at = Math.min(at, run.end);
    if (lab.until !== null && at >= lab.until) {
      at = lab.until;
      lab.until = null;
      this.isPlaying = false;
    }
    lab.show(at);
  }

  /** The target speed, in simulated milliseconds per real millisecond. */
  targetPace() {
    const { run, at } = this.lab;
    const state = run.stateAt(at);
    const inFlight = state.messages.filter(message => message.arrives > at && !message.lost);
    if (inFlight.some(message => !message.kind.startsWith('Heartbeat')))
      return 0.11;
    const next = run.frames[run.indexAt(at) + 1];
    if (next?.isNotable && next.at - at < 60)
      return 0.15;
    return inFlight.length > 0 ? 0.5 : 1.4;
  }
}
