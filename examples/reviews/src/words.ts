// A naive Bayes classifier that learns as it runs, like a spam filter. For each course and word, it
// counts the advertisements and the other reviews that contain the word. The counts are in a state
// store, so they survive a crash.
import type { KeyValueStore } from 'samsa/streams'

export interface WordCounts {
  ads: number
  others: number
}

/** The empty word is counted once for every review, so its entry holds the totals. */
const EVERY_REVIEW = ''
/** The most that one word counts for, so that no word or two can flag a review alone. */
const MAX_LOG_ODDS = 2

export class WordModel {
  readonly #store: KeyValueStore<string, WordCounts>
  readonly #course: string

  constructor(store: KeyValueStore<string, WordCounts>, course: string) {
    this.#store = store
    this.#course = course
  }

  learn(text: string, isAd: boolean): void {
    for (const word of [EVERY_REVIEW, ...wordsOf(text)]) {
      const { ads, others } = this.#countsOf(word)
      const counts = isAd ? { ads: ads + 1, others } : { ads, others: others + 1 }
      this.#store.put(`${this.#course}/${word}`, counts)
    }
  }

  /** Returns a score from 0 to 1 for how closely the text resembles the advertisements so far. */
  score(text: string): number {
    const all = this.#countsOf(EVERY_REVIEW)
    if (all.ads === 0 || all.others === 0) return 0
    let logOdds = 0
    for (const word of wordsOf(text)) {
      const { ads, others } = this.#countsOf(word)
      const seen = ads + others
      if (seen === 0) continue
      const share = ads / all.ads / (ads / all.ads + others / all.others)
      // A rare word is weak evidence, so its probability is smoothed towards 0.5.
      const probability = (0.5 + seen * share) / (1 + seen)
      logOdds += Math.min(Math.log(probability / (1 - probability)), MAX_LOG_ODDS)
    }
    return 1 / (1 + Math.exp(-logOdds))
  }

  #countsOf(word: string): WordCounts {
    return this.#store.get(`${this.#course}/${word}`) ?? { ads: 0, others: 0 }
  }
}

function wordsOf(text: string): Set<string> {
  return new Set(text.toLowerCase().match(/\p{L}+/gu))
}
