// Declares a block for each case of hook-order.ts in any Node.js runner, and prints what it sees.
const { writeSync } = require('node:fs')
const { connect } = require('node:net')
const { Kafka, logLevel } = require('kafkajs')

const PATIENCE_MS = 60_000

/** `after(run, timeoutMs)` registers an afterAll hook. A `describe` may call its body directly. */
module.exports = function hookOrder({ describe, it, before, after, useKafka }, cases) {
  for (const { name, position, outcome, client, port } of cases) {
    const report = (fact) => writeSync(1, `\n${name}: ${fact}\n`)
    let address
    describe(name, () => {
      let consumer
      const teardown = async () => {
        try {
          address = kafka.bootstrapServers
          report('the hook has a broker')
        } catch {
          report('the hook has no broker')
        }
        if (client === 'disconnected') await consumer.disconnect()
        if (outcome === 'throws') throw new Error('on purpose')
        if (outcome === 'hangs') await new Promise((resolve) => setTimeout(resolve, 1000))
        if (outcome === 'stops') await kafka.stop()
      }
      const timeoutMs = outcome === 'hangs' ? 20 : PATIENCE_MS
      if (position === 'above') after(teardown, timeoutMs)
      const kafka = useKafka({ topics: { orders: 1 }, port })
      if (position === 'between') useKafka()
      if (position === 'below' || position === 'between') after(teardown, timeoutMs)
      if (position === 'between') useKafka()
      if (position === 'returned') before(() => teardown, timeoutMs)
      it('runs', async () => {
        address = kafka.bootstrapServers
        if (client !== 'none') consumer = await consume(kafka, name)
        report('the test passes')
      })
    })
    if (cases.length === 1) return
    describe(`after ${name}`, () => {
      it('runs', async () => report(`the port is ${(await accepts(address)) ? 'open' : 'closed'}`))
    })
  }
}

/** Starts a consumer that gives up when its broker has gone, so that the runner can exit. */
async function consume(kafka, groupId) {
  const brokers = [kafka.bootstrapServers]
  const retry = { retries: 0, restartOnFailure: async () => false }
  const client = new Kafka({ brokers, retry, logLevel: logLevel.NOTHING })
  const consumer = client.consumer({ groupId, retry, maxWaitTimeInMs: 20 })
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ eachMessage: async () => {} })
  await kafka.waitForGroup(groupId, { timeoutMs: PATIENCE_MS })
  return consumer
}

function accepts(address) {
  return new Promise((resolve) => {
    const socket = connect(Number(address.split(':')[1]), '127.0.0.1')
    socket.on('error', () => resolve(false))
    socket.on('connect', () => {
      socket.destroy()
      resolve(true)
    })
  })
}
