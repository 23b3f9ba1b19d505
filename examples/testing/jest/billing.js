// Writes an invoice for each paid order.
const { Kafka, logLevel } = require('kafkajs')

/** Starts the billing service, and returns a function that stops it. */
async function startBilling(servers) {
  const kafka = new Kafka({
    clientId: 'billing',
    brokers: servers.split(','),
    logLevel: logLevel.NOTHING,
  })
  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 })
  const consumer = kafka.consumer({ groupId: 'billing' })
  // Kafka can deliver an order twice. A real service keeps these IDs in its database.
  const billed = new Set()
  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ message }) => {
      const { id, total, paid } = JSON.parse(message.value)
      if (!paid || billed.has(id)) return
      const value = JSON.stringify({ order: id, total })
      await producer.send({ topic: 'invoices', messages: [{ key: String(id), value }] })
      billed.add(id)
    },
  })
  return async () => {
    await consumer.disconnect()
    await producer.disconnect()
  }
}

module.exports = { startBilling }
