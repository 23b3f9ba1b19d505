// Sends large batches through a complete broker with real sockets and files. One consumer keeps up
// and reads from memory, and another starts late and reads from the files.
import { mkdtempSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { randomBelow, seededRandom } from '../../../base/random.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { connectClient, consume, produce } from '../../../src/client/index.ts'
import { startBroker } from '../../../src/index.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { sampleSize } from '../../support/sample.ts'

const dataDir = mkdtempSync(path.join(tmpdir(), 'samsa-large-'))
// A background fsync may still hold a file open, which on Windows can delay its removal.
afterAll(() => rm(dataDir, { recursive: true, force: true, maxRetries: 20 }))

const ROUNDS = sampleSize(40, 24)
const codecs = new Codecs()

test('large batches reach both early and late consumers unchanged', async () => {
  const config = { 'samsa.tail.cache.bytes': '3000000', 'log.segment.bytes': '6000000' }
  const broker = await startBroker({ port: 0, dataDir, config })
  const connect = () =>
    connectClient({
      network: tcpNetwork(),
      clock: systemClock(),
      bootstrap: [{ host: '127.0.0.1', port: broker.listeners[0]!.port }],
    })
  const [producer, early, late] = await Promise.all([connect(), connect(), connect()])
  const random = seededRandom(3)
  const noise = Buffer.from(random.bytes(1_000_000))
  const sent: Buffer[] = []
  const read = async (client: typeof early, isEarly: boolean): Promise<void> => {
    let next = 0
    for await (const records of consume(client, 'large', { codecs, follow: isEarly })) {
      for (const { value } of records) expect(sent[next++]!.equals(value!)).toBe(true)
      if (next === ROUNDS) return
    }
    expect(next).toBe(ROUNDS)
  }
  let reading: Promise<void> | undefined
  for (let round = 0; round < ROUNDS; round++) {
    const length =
      randomBelow(random, 4) === 0
        ? randomBelow(random, 5000)
        : 60_000 + randomBelow(random, 700_000)
    const value = noise.subarray(0, length)
    sent.push(value)
    const compression = randomBelow(random, 3) === 0 ? 'lz4' : 'none'
    await produce(producer, 'large', [{ key: null, value }], { compression, codecs })
    reading ??= read(early, true)
  }
  await reading
  await read(late, false)
  await Promise.all([producer, early, late].map((client) => client.close()))
  await broker.stop()
})
