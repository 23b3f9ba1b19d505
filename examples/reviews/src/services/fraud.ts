// Service 2: separates valid reviews from fraudulent ones.
import { deadLettersTo } from '../../../lib/dead-letters.ts'
import { handleExit, runTopology } from '../../../lib/service.ts'
import { buildFraudFilter } from '../fraud.ts'
import { reviewSerde, TOPICS } from '../review.ts'

handleExit()
const topology = buildFraudFilter(
  await reviewSerde(TOPICS.reviews),
  await reviewSerde(TOPICS.valid),
)
await runTopology(topology, 'fraud-filter', deadLettersTo(TOPICS.unreadable))
console.log('The fraud filter is running')
