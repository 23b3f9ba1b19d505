// The scenarios of life-cycle.json for any Node.js runner. One test fails on purpose. Each scenario
// prints a line when its last assertion has passed.
const assert = require('node:assert/strict')
const { writeSync } = require('node:fs')
const { Kafka, logLevel } = require('kafkajs')

const PATIENT = { timeoutMs: 50_000 }
const REJECT = { api: 'Produce', then: { error: 'INVALID_RECORD' } }

module.exports = function lifeCycle({ describe, it, before, after, useKafka }) {
  /** Runs `first` as a test, `between` before the next reset, and `setUp` before `second`. */
  const scenario = (title, options, { first, between, setUp, second }) =>
    describe(title, () => {
      const kafka = useKafka({ topics: { orders: 1, invoices: 1 }, ...options })
      let state
      describe('first', () => {
        it('runs', () => first(kafka, (state = {})))
        after(async () => {
          await between?.(kafka, state)
        })
      })
      describe('second', () => {
        if (setUp) before(() => setUp(kafka))
        it('runs', async () => {
          try {
            await second?.(kafka, state)
          } finally {
            await state.stop?.()
          }
          writeSync(1, `\nPASSED ${title}\n`)
        })
      })
    })

  scenario(
    'the application finishes its records during the reset',
    {},
    {
      first: blockHandler,
      between: releaseSoon,
      async second(kafka, state) {
        assert.ok(state.isHandled)
        assert.deepEqual(await kafka.records('invoices'), [])
      },
    },
  )
  scenario(
    'faults end with the test and keep their counts',
    {},
    {
      async first(kafka) {
        kafka.faults.add(REJECT)
        await assert.rejects(send(kafka))
      },
      async between(kafka) {
        await send(kafka)
        assert.equal(kafka.faults.list()[0].fired, 1)
      },
      second: (kafka) => assert.deepEqual(kafka.faults.list(), []),
    },
  )
  scenario(
    'outages end with the test',
    {},
    { first: (kafka) => kafka.stopBroker(1), between: send },
  )
  scenario(
    'faults stay without an automatic reset',
    { reset: false },
    {
      first: (kafka) => void kafka.faults.add(REJECT),
      second: (kafka) => assert.rejects(send(kafka)),
    },
  )
  scenario(
    'each class keeps its own set-up',
    {},
    {
      first: send,
      setUp: send,
      second: async (kafka) => assert.equal((await kafka.records('invoices')).length, 1),
    },
  )
  const assuming = { assumeFinished: true }
  scenario('a passed test skips the wait if the suite assumes that it has finished', assuming, {
    first: blockHandler,
    second: (_, state) => assert.equal(state.isHandled, undefined),
  })
  scenario('a failed test never skips the wait', assuming, {
    first: (kafka, state) => blockHandler(kafka, state).then(() => assert.fail('on purpose')),
    between: releaseSoon,
    second: (_, state) => assert.equal(state.isHandled, true),
  })
}

function clientOf(kafka) {
  return new Kafka({ brokers: [kafka.bootstrapServers], logLevel: logLevel.NOTHING })
}

async function send(kafka) {
  const producer = clientOf(kafka).producer()
  await producer.connect()
  const sent = producer.send({ topic: 'invoices', messages: [{ value: 'a' }] })
  await sent.finally(() => producer.disconnect())
}

/** Starts a service, and resolves when its handler has a record and waits for `state.release`. */
async function blockHandler(kafka, state) {
  const consumer = clientOf(kafka).consumer({ groupId: 'billing' })
  const released = new Promise((resolve) => (state.release = resolve))
  state.stop = () => Promise.all([state.release(), consumer.disconnect()])
  let onRecord
  const received = new Promise((resolve) => (onRecord = resolve))
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({
    async eachMessage() {
      onRecord()
      await released
      await send(kafka)
      state.isHandled = true
    },
  })
  await kafka.waitForGroup('billing', PATIENT)
  await kafka.produce('orders', 'a')
  await received
}

function releaseSoon(_, { release }) {
  setTimeout(() => release(), 100)
}
