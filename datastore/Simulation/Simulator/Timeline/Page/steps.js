// SPDX-License-Identifier: Apache-2.0

// The causes of events. A member processes its inputs in steps, and the simulator records the inputs and the results of each step.
// A step has: messages (delivered to it), hasTick, writers (earlier steps whose writes it found on disk), results (items), and
// continuations (later steps that found its own writes on disk).

class Steps {
  constructor() {
    this.byNumber = new Map();
    this.upcoming = new Map();
    this.current = null;
  }

  // Returns the step that will process the member's present inputs.
  next(member) {
    if (!this.upcoming.has(member))
      this.upcoming.set(member, { member, messages: [], hasTick: false, writers: new Set(), results: [], continuations: new Set() });
    return this.upcoming.get(member);
  }

  // A member that stops or starts loses its inputs.
  discardInputs(member) { this.upcoming.delete(member); }

  addWrite(member, number) {
    const writer = this.byNumber.get(number);
    if (writer?.member !== member) return; // the member has begun the write while it was starting
    this.next(member).writers.add(writer);
    writer.continuations.add(this.next(member));
  }

  begin(member, number) {
    this.current = this.next(member);
    this.upcoming.delete(member);
    this.byNumber.set(number, this.current);
  }

  end() { this.current = null; }

  addResult(item) {
    if (this.current?.member !== item.member) return;
    item.step = this.current;
    this.current.results.push(item);
  }
}
