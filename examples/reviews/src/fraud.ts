// The fraud filter. It drops repeated reviews, forwards valid ones, and sends fraudulent ones to a
// separate topic with the reason.
import {
  keyValueStoreBuilder,
  type ProcessorContext,
  type Serde,
  Serdes,
  type StreamRecord,
  StreamsBuilder,
  type Topology,
} from 'samsa/streams'
import { type Review, TOPICS } from './review.ts'
import { reviewsByCourse } from './reviews-by-course.ts'
import { type WordCounts, WordModel } from './words.ts'

/** A bare domain needs a common ending in lower case, so "Node.js" and "ASP.NET" are not links. */
const LINKS = [/\bhttps?:\/\/|\bwww\.[a-z\d]/i, /\w\.(com|net|org|info|biz|shop|xyz)\b/]
/** Honest reviewers often write the same few words. */
const MIN_COPIED_LENGTH = 20
const AD_THRESHOLD = 0.99

interface JudgedReview extends Review {
  /** Null if the review is valid. */
  reason: string | null
}

const key = Serdes.string
/** The time of each review, by its course and ID. */
const seenStore = keyValueStoreBuilder('seen', { key, value: Serdes.long })
/** The ID of the first review with each text, by the course and that text. */
const textStore = keyValueStoreBuilder('texts', { key, value: Serdes.string })
const wordStore = keyValueStoreBuilder('words', { key, value: Serdes.json<WordCounts>() })

export function buildFraudFilter(input: Serde<Review>, output: Serde<Review>): Topology {
  const builder = new StreamsBuilder()
  const { fraud, valid } = reviewsByCourse(builder, TOPICS.reviews, input)
    .process(dropRepeats, { key, value: input, stores: [seenStore] })
    .process(judge, { key, value: Serdes.json<JudgedReview>(), stores: [textStore, wordStore] })
    .split()
    .branch((_course, { reason }) => reason !== null, 'fraud')
    .defaultBranch('valid')
  fraud.to(TOPICS.fraud)
  valid.mapValues(({ reason: _none, ...review }) => review, output).to(TOPICS.valid)
  return builder.build()
}

/** A sender that gets no response sends its review again. Transactions cannot detect that. */
function dropRepeats(context: ProcessorContext<string, Review>) {
  const seen = context.getStateStore(seenStore)
  return (record: StreamRecord<string, Review>): void => {
    const { course, id, writtenAt } = record.value
    if (seen.putIfAbsent(JSON.stringify([course, id]), writtenAt) === null) context.forward(record)
  }
}

function judge(context: ProcessorContext<string, JudgedReview>) {
  const texts = context.getStateStore(textStore)
  const words = context.getStateStore(wordStore)

  /** Returns the reason of the first rule that flags the review. */
  function findFraud({ id, course, text }: Review): string | null {
    const model = new WordModel(words, course)
    if (LINKS.some((link) => link.test(text))) {
      model.learn(text, true)
      return 'advertises'
    }
    const isCopy =
      text.length >= MIN_COPIED_LENGTH &&
      texts.putIfAbsent(JSON.stringify([course, text]), id) !== null
    if (isCopy) return 'copied'
    // The model does not learn from its own verdicts, because that would reinforce its mistakes.
    if (model.score(text) > AD_THRESHOLD) return 'reads like an ad'
    model.learn(text, false)
    return null
  }

  return (record: StreamRecord<string, Review>): void => {
    context.forward({ ...record, value: { ...record.value, reason: findFraud(record.value) } })
  }
}
