// Service 3: totals the stars of the valid reviews.
import { deadLettersTo } from '../../../lib/dead-letters.ts'
import { handleExit, runTopology } from '../../../lib/service.ts'
import { reviewSerde, TOPICS } from '../review.ts'
import { buildStatistics } from '../statistics.ts'

handleExit()
const topology = buildStatistics(await reviewSerde(TOPICS.valid))
await runTopology(topology, 'review-statistics', deadLettersTo(TOPICS.unreadable))
console.log('The statistics service is running')
