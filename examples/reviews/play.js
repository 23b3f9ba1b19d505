// Posts a few generated reviews per second until the process is stopped.
import { setTimeout as sleep } from 'node:timers/promises'
import { generate, post } from './generator.js'

const url = process.env.API ?? 'http://localhost:8081'
for (let seed = 1; ; seed++) {
  for (const { review } of generate(200, seed)) {
    await post(url, review)
    await sleep(seed === 1 ? 10 : 300)
  }
}
