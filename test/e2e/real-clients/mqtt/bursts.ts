// Sends bursts through a Mosquitto with its default limits, which drops what it cannot send to the
// bridge. Kafka is paused during every second burst.
import { residentMegabytes } from '../../../../bench/method/usage.ts'
import { programOutput } from '../../../support/program.ts'
import { sleep } from '../../../support/until.ts'
import type { Trial } from '../trial.ts'
import { startBehindMosquitto } from './parts.ts'

const BURSTS = 10
const MESSAGES = 50_000
const PAUSE_MS = 5000
/** The figure in docs/add-ons/mqtt.md. */
const MAX_MEGABYTES = 300
/** How many times to poll, twice a second, for a burst to reach Kafka. */
const LOOKS = 60

export async function bursts(trial: Trial): Promise<void> {
  const parts = await startBehindMosquitto(trial, ['meters/# => readings'], '5', [])
  const publish = `-h 127.0.0.1 -p ${parts.port} -q 1 -t meters/m1 -l`.split(' ')
  const read = `-b 127.0.0.1:${parts.kafka} -q -C -e -t readings -o -${2 * MESSAGES}`.split(' ')
  const idle = residentMegabytes(parts.bridge.pid())
  let peak = idle
  for (let burst = 0; burst < BURSTS; burst++) {
    const isPaused = burst % 2 === 1
    const lines = Array.from({ length: MESSAGES }, (_, n) => `${burst} ${n} `.padEnd(200, 'x'))
    if (isPaused) process.kill(parts.samsa.pid(), 'SIGSTOP')
    const sent = programOutput('mosquitto_pub', publish, { input: `${lines.join('\n')}\n` })
    await Promise.all([sent, sleep(isPaused ? PAUSE_MS : 0)]).finally(() => {
      peak = Math.max(peak, residentMegabytes(parts.bridge.pid()))
      process.kill(parts.samsa.pid(), 'SIGCONT')
    })
    let count = 0
    for (let looks = 0; looks < LOOKS && count < MESSAGES; looks++) {
      await sleep(500)
      const records = (await programOutput('kcat', read)).split('\n')
      count = records.filter((line) => line.startsWith(`${burst} `)).length
    }
    trial.equal(
      `burst ${burst + 1} arrives once${isPaused ? ', after a pause' : ''}`,
      count,
      MESSAGES,
    )
  }
  trial.figure('MB of the idle bridge', Math.round(idle))
  trial.figure('MB of the bridge at its peak', Math.round(peak))
  trial.expect(`the bridge needs less than ${MAX_MEGABYTES} MB`, peak < MAX_MEGABYTES, peak)
}
