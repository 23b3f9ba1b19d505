import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { systemClock } from '../../base/clock.ts'
import { createLogger } from '../../base/logger.ts'
import { startBroker } from '../../src/broker/local-broker.ts'
import { loadConfig } from '../../src/config/load.ts'
import { startKafka } from '../../src/testing/index.ts'
import { predictedBy, propertiesOf, setups } from '../e2e/faulty-setups/setups.ts'
import { stablePort } from '../support/port.ts'

const folder = mkdtempSync(path.join(tmpdir(), 'faulty-setups-'))
afterAll(() => rmSync(folder, { recursive: true }))

async function logOf(start) {
  let text = ''
  await (
    await start(createLogger({ clock: systemClock(), write: (line) => (text += line) }))
  ).stop()
  return text
}

test.each(setups(folder))(
  'starts with %s, and predicts "%s" for Apache Kafka',
  async (_, outcome, settings) => {
    const config = loadConfig({ set: propertiesOf(settings, [0, 0, await stablePort()]) })
    const text = await logOf((log) => startBroker({ config, log, memory: true }))
    expect(predictedBy(text)).toBe(outcome)
    expect(text).not.toMatch(/s3cret|123456|changeit/)
  },
)

test.each([1, 3])(
  "does not warn about the fixture's own settings for %i brokers",
  async (brokers) => {
    const text = await logOf((log) =>
      startKafka({ brokers, log, tls: true, users: { 'ann@example.com': '1!' } }),
    )
    expect(text).not.toContain('Apache Kafka')
  },
)
