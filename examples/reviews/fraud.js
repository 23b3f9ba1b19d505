// Service 2: forwards valid reviews, and sends fraudulent ones to a separate topic with the reason. Two rules detect
// copied text and links. Reviews with links also train a classifier, which detects advertisements without links. A
// review counts as a copy only if its ID differs from the original's, so a retry after a crash is not flagged.
import { keyValueStoreBuilder, Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { checkReview, course, reviewSerde, TOPICS } from './review.js'
import { wordModel } from './words.js'

const LINK = /https?:\/\/|www\./i
const AD_THRESHOLD = 0.99
const flagged = Serdes.json()
const review = await reviewSerde(TOPICS.reviews)
const validReview = await reviewSerde(TOPICS.valid)

function topology() {
  const builder = new StreamsBuilder()
  // Maps each course and review text to the ID of the first review that used the text.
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
      else if (model.score(text) > AD_THRESHOLD) reason = 'reads like an ad'
      // Do not train the classifier on reviews that it flagged itself, because that would reinforce its mistakes.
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
