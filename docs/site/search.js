// SPDX-License-Identifier: Apache-2.0

// Builds the search index again with this manual's rules. mdBook's own index drops "no", and keeps spec.storage.size as one word.
(() => {
  /** @typedef {{id: string, title: string, body: string}} Section */

  /** @type {[RegExp, number][]} The first match gives the weight of a page. Pages with the weight 0 are not searched. */
  const weights = [
    [/^(decisions\/|CHANGELOG)/, 0],
    [/^how-to\/(back-up-and-restore|install-operator|free-space)\./, 3],
    [/^(how-to\/(?!salvage|connect-applications)|guarantees|troubleshooting|reference\/(raftcluster|errors))/, 1.5],
    [/^(explanation\/|benchmarks|how-to\/)/, 0.5],
    [/./, 1],
  ];

  /** @param {string} ref */
  const weightOf = ref => weights.find(([pages]) => pages.test(window.search.doc_urls[ref]))[1];

  /** @param {string} text */
  const wordsOf = text => text.toLowerCase().replace(/\bback up\b/g, 'backup').split(/[^\p{L}\p{N}]+/u).filter(Boolean);

  elasticlunr.tokenizer = text => wordsOf(text ?? '');
  for (const word of ['no', 'not']) delete elasticlunr.stopWordFilter.stopWords[word];

  elasticlunr.Index.load = stored => {
    const index = elasticlunr();
    index.addField('title');
    index.addField('body');
    for (const section of Object.values(stored.documentStore.docs)) {
      if (weightOf(section.id) > 0) index.addDoc(section);
    }

    const search = index.search.bind(index);
    index.search = query => {
      const phrase = ` ${wordsOf(query).join(' ')} `;

      /** A heading that is a pasted message, or the start of a page with the searched words in its title, comes first. */
      const bonusOf = (/** @type {Section} */ { id, title, body }) => {
        const words = wordsOf(title);
        const heading = ` ${words.join(' ')} `;
        const isPageStart = !window.search.doc_urls[id - 1]?.startsWith(window.search.doc_urls[id].split('#')[0]);
        if (words.length > 2 && phrase.includes(heading)) return 10 * words.length;
        if (heading.includes(phrase)) return isPageStart ? 6 : 2;
        return phrase.trim().includes(' ') && ` ${wordsOf(body).join(' ')} `.includes(phrase) ? 6 : 1;
      };
      return search(query, { fields: { title: { boost: 2 }, body: { boost: 1 } } })
        .map(({ ref, score }) => ({ ref, score, doc: index.documentStore.getDoc(ref) }))
        .map(result => ({ ...result, score: result.score * weightOf(result.ref) * bonusOf(result.doc) }))
        .sort((one, other) => other.score - one.score);
    };
    return index;
  };
})();
