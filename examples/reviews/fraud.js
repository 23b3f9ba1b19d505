// Service 2: lets valid reviews through and puts the others aside, with the reason. Two rules find copies and
// links. The reviews with links teach a model, which finds advertisements that have none. A copy is known by another
// id, so a review that is sent twice after a crash is no copy of itself.
import { keyValueStoreBuilder, Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { checkReview, course, reviewsOf, TOPICS } from './review.js'
import { wordModel } from './words.js'

const LINK = /https?:\/\/|www\./i
const SUSPECT = 0.99
const flagged = Serdes.json()
const review = await reviewsOf(TOPICS.reviews)
const validReview = await reviewsOf(TOPICS.valid)

function topology() {
  const builder = new StreamsBuilder()
  // Which review of a course had a text first.
  const texts = keyValueStoreBuilder('texts', { key: Serdes.string, value: Serdes.string })
  const words = keyValueStoreBuilder('words', { key: Serdes.string, value: Serdes.json() })
  const findFraud = (context) => {
    const first = context.getStateStore(texts)
    const counts = context.getStateStore(words)
    return (record) => {
      const { id, text } = record.value
      const known = text.length < 20 ? null : first.putIfAbsent(`${record.key}/${text}`, id)
      const model = wordModel(counts, record.key)
      let reason = null
      if (LINK.test(text)) reason = 'advertises'
      else if (known !== null && known !== id) reason = 'copied'
      else if (model.score(text) > SUSPECT) reason = 'reads like an ad'
      // The model does not learn from its own verdicts: it would confirm its mistakes.
      if (reason === null || reason === 'advertises') model.learn(text, reason !== null)
      context.forward({ ...record, value: { ...record.value, reason } })
    }
  }
  const { fraud, valid } = builder
    .stream(TOPICS.reviews, { key: course, value: review })
    .process(findFraud, { key: course, value: flagged, stores: [texts, words] })
    .split()
    .branch((_course, { reason }) => reason !== null, 'fraud')
    .defaultBranch('valid')
  fraud.to(TOPICS.fraud)
  valid.mapValues((value) => checkReview(value), validReview).to(TOPICS.valid)
  return builder.build()
}

const unreadableRecords = { deadLetterTopic: TOPICS.unreadable }
await runTopology(topology(), 'fraud-filter', { unreadableRecords })
