// Service 2: lets valid reviews through and puts the others aside, with the reason. Each decision depends on the
// review's own id, so a record that comes twice after a crash is decided the same way.
import { keyValueStoreBuilder, Serdes, StreamsBuilder } from 'samsa/streams'
import { runTopology } from '../lib/application.js'
import { checkReview, course, reviewsOf, TOPICS } from './review.js'

const LINK = /https?:\/\/|www\./i
const flagged = Serdes.json()
const review = await reviewsOf(TOPICS.reviews)
const validReview = await reviewsOf(TOPICS.valid)

function topology() {
  const builder = new StreamsBuilder()
  // Which review of a course had a text first.
  const texts = keyValueStoreBuilder('texts', { key: Serdes.string, value: Serdes.string })
  const findFraud = (context) => {
    const first = context.getStateStore(texts)
    return (record) => {
      const { id, text } = record.value
      const known = text.length < 20 ? null : first.putIfAbsent(`${record.key}/${text}`, id)
      let reason = null
      if (known !== null && known !== id) reason = 'copied'
      if (LINK.test(text)) reason = 'advertises'
      context.forward({ ...record, value: { ...record.value, reason } })
    }
  }
  const { fraud, valid } = builder
    .stream(TOPICS.reviews, { key: course, value: review })
    .process(findFraud, { key: course, value: flagged, stores: [texts] })
    .split()
    .branch((_course, { reason }) => reason !== null, 'fraud')
    .defaultBranch('valid')
  fraud.to(TOPICS.fraud)
  valid.mapValues((value) => checkReview(value), validReview).to(TOPICS.valid)
  return builder.build()
}

const unreadableRecords = { deadLetterTopic: TOPICS.unreadable }
await runTopology(topology(), 'fraud-filter', { unreadableRecords })
