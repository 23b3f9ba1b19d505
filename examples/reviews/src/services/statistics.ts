// Service 3: totals the stars of the valid reviews.
import { handleExit, runTopology } from '../../../lib/service.ts'
import { reviewSerde, TOPICS } from '../review.ts'
import { buildStatistics } from '../statistics.ts'

handleExit()
await runTopology(buildStatistics(await reviewSerde(TOPICS.valid)), 'review-statistics', {
  unreadableRecords: { deadLetterTopic: TOPICS.unreadable },
})
console.log('The statistics service is running')
