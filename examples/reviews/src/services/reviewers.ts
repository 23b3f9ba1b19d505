// Simulates the reviewers and the spammers, who post a few reviews per second.
import { setTimeout as sleep } from 'node:timers/promises'
import { handleExit, logWarning } from '../../../lib/service.ts'
import { generate, post } from '../generator.ts'

const BATCH_SIZE = 200
const PAUSE_MS = 300
/** The first batch is sent quickly, so that the page has something to show. */
const FIRST_PAUSE_MS = 10

handleExit()
const apiUrl = process.env['API'] ?? 'http://localhost:8081'
console.log('The simulation is running')

for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = PAUSE_MS) {
  // With the time as the seed, no run repeats the IDs of an earlier one.
  for (const { review } of generate(BATCH_SIZE, Math.floor(Date.now() / 1000))) {
    let attempts = 0
    await post(apiUrl, review, (reason) => {
      if (++attempts === 1) logWarning(`Retrying a review: ${reason}`)
    })
    await sleep(pauseMs)
  }
}
