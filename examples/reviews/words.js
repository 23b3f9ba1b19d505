// A naive Bayes classifier that learns as it runs, like a spam filter. For each course and word, it counts the
// advertisements and the other reviews that contain the word. The counts are in a state store, so they survive a crash.
const NONE = { ads: 0, others: 0 }
const wordsOf = (text) => new Set(text.toLowerCase().match(/\p{L}+/gu))

export function wordModel(store, course) {
  // The empty string is counted once for every review, so its entry holds the totals.
  const countOf = (word) => store.get(`${course}/${word}`) ?? NONE
  return {
    learn(text, isAd) {
      for (const word of ['', ...wordsOf(text)]) {
        const { ads, others } = countOf(word)
        store.put(`${course}/${word}`, isAd ? { ads: ads + 1, others } : { ads, others: others + 1 })
      }
    },

    /** Returns a score from 0 to 1 for how closely the text resembles the advertisements seen so far. */
    score(text) {
      const all = countOf('')
      if (all.ads === 0 || all.others === 0) return 0
      let logOdds = 0
      for (const { ads, others } of Array.from(wordsOf(text), countOf)) {
        const seen = ads + others
        if (seen === 0) continue
        const share = ads / all.ads / (ads / all.ads + others / all.others)
        // A rare word is weak evidence, so its probability is smoothed towards 0.5.
        const probability = (0.5 + seen * share) / (1 + seen)
        logOdds += Math.log(probability / (1 - probability))
      }
      return 1 / (1 + Math.exp(-logOdds))
    },
  }
}
