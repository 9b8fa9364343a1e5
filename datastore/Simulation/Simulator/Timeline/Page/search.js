// SPDX-License-Identifier: Apache-2.0

// Finds the events whose text contains all words of a query. Hidden events are excluded.

// A number belongs to the name before it, as in "term 3", and never matches a part of a longer number.
function patternsOf(query) {
  const words = query.toLowerCase().match(/\b(?:term|member|log|commit|client|round|revision)\s+\d+\b|\S+/g) ?? [];
  return words.map(word => {
    const literal = word.replace(/\s+/, ' ').replace(/[^\w ]/g, '\\$&');
    return new RegExp(`${/^\d/.test(word) ? '(?<!\\d)' : ''}${literal}${/\d$/.test(word) ? '(?!\\d)' : ''}`);
  });
}

class Search {
  constructor(run, view) {
    Object.assign(this, { run, view });
    this.matches = [];
    this.place = -1;
  }

  // Builds the searchable text lazily, so that the page opens faster.
  texts() { return (this.known ??= this.run.items.map(item => this.run.textOf(item))); }

  find(query) {
    const words = patternsOf(query);
    const texts = words.length ? this.texts() : [];
    this.matches = words.length
      ? this.run.items.filter((item, index) => this.view.shows(item) && words.every(word => word.test(texts[index])))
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
