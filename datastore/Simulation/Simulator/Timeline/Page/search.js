// SPDX-License-Identifier: Apache-2.0

// Finds the events whose text contains all words of a query. Hidden events are excluded.

class Search {
  constructor(run, view) {
    Object.assign(this, { run, view });
    this.matches = [];
    this.place = -1;
  }

  // Builds the searchable text lazily, so that the page opens faster.
  texts() { return (this.known ??= this.run.items.map(item => this.run.textOf(item))); }

  find(query) {
    const words = query.toLowerCase().split(/\s+/).filter(Boolean);
    const texts = words.length ? this.texts() : [];
    this.matches = words.length
      ? this.run.items.filter((item, index) => this.view.shows(item) && words.every(word => texts[index].includes(word)))
      : [];
    this.place = -1;
    this.view.found = new Set(this.matches);
    return this.matches.length;
  }

  // Returns the next or previous match relative to a position, wrapping around at either end.
  step(order, direction) {
    if (!this.matches.length) return null;
    const after = firstIndex(this.matches, item => item.order > order);
    const before = firstIndex(this.matches, item => item.order >= order) - 1;
    const count = this.matches.length;
    this.place = direction > 0 ? after % count : (before + count) % count;
    return this.matches[this.place];
  }
}
