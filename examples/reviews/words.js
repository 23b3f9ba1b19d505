// A model that learns while it runs, as spam filters do (naive Bayes). For each course it counts in how many
// advertisements and in how many other reviews each word stood. The counts are in a store, so they outlast a crash.
const NONE = { ads: 0, others: 0 }
const wordsOf = (text) => new Set(text.toLowerCase().match(/\p{L}+/gu))

export function wordModel(store, course) {
  // The empty word stands in every review.
  const countOf = (word) => store.get(`${course}/${word}`) ?? NONE
  return {
    learn(text, isAd) {
      for (const word of ['', ...wordsOf(text)]) {
        const { ads, others } = countOf(word)
        store.put(`${course}/${word}`, isAd ? { ads: ads + 1, others } : { ads, others: others + 1 })
      }
    },

    /** From 0 to 1: how much the text reads like the advertisements so far. */
    score(text) {
      const all = countOf('')
      if (all.ads === 0 || all.others === 0) return 0
      let logOdds = 0
      for (const { ads, others } of Array.from(wordsOf(text), countOf)) {
        const seen = ads + others
        if (seen === 0) continue
        const share = ads / all.ads / (ads / all.ads + others / all.others)
        // A word that was seldom seen says little, so its share is drawn towards one half.
        const chance = (0.5 + seen * share) / (1 + seen)
        logOdds += Math.log(chance / (1 - chance))
      }
      return 1 / (1 + Math.exp(-logOdds))
    },
  }
}
