// Tests on a real broker that a huge message cannot stop the intake.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Serdes } from 'samsa/streams'
import { useKafka } from 'samsa/testing/node'
import { runTopology } from '../../lib/service.ts'
import { buildIntake } from '../src/intake.ts'

/** The default of max.message.bytes, less the overhead of a batch with one record. */
const LARGEST_VALUE_BYTES = 1_048_588 - 100

const kafka = useKafka({ seed: 'seed' })

test('keeps the largest possible message as a dead letter', async (t) => {
  await kafka.produce('obd', { key: 'car-01', value: 'x'.repeat(LARGEST_VALUE_BYTES) })
  const intake = await runTopology(buildIntake(Serdes.json(), Serdes.json()), 'intake', {
    bootstrapServers: kafka.bootstrapServers,
    unreadableRecords: { deadLetterTopic: 'unreadable' },
  })
  t.after(() => intake.close())
  const letter = await kafka.waitFor('unreadable')
  assert.equal(letter.value?.length, LARGEST_VALUE_BYTES)
})
