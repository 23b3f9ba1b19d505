// Runs transactions with kafkajs, and prints the results as one line of JSON.
//   transactions.cjs HOST:PORT TOPIC GROUP
const { Kafka, logLevel } = require('kafkajs')

const [server, topic, groupId] = process.argv.slice(2)
const kafka = new Kafka({ brokers: [server], logLevel: logLevel.NOTHING })
const options = { transactionalId: topic, idempotent: true, maxInFlightRequests: 1 }

async function write() {
  const [first, second] = [kafka.producer(options), kafka.producer(options)]
  await first.connect()
  for (let i = 0; i < 12; i++) {
    const transaction = await first.transaction()
    for (let j = 0; j < 3; j++) {
      await transaction.send({ topic, messages: [{ value: `${i}-${j}` }] })
    }
    const partitions = [{ partition: 0, offset: '7' }]
    if (i === 6) {
      await transaction.sendOffsets({ consumerGroupId: groupId, topics: [{ topic, partitions }] })
    }
    if (i % 4 === 3) await transaction.abort()
    else await transaction.commit()
  }
  const zombie = await first.transaction()
  await zombie.send({ topic, messages: [{ value: '3-zombie' }] })
  await second.connect()
  await (await second.transaction()).abort()
  const fenced = await zombie.commit().then(
    () => false,
    (error) => /FENCED|INVALID_PRODUCER_EPOCH/.test(error.type),
  )
  await first.disconnect()
  await second.disconnect()
  return fenced
}

async function main() {
  const fenced = await write()
  const admin = kafka.admin()
  await admin.connect()
  const [offsets] = await admin.fetchOffsets({ groupId, topics: [topic] })
  const [{ high }] = await admin.fetchTopicOffsets(topic)
  await admin.disconnect()
  const consumer = kafka.consumer({ groupId: `${groupId}-reader` })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  const values = []
  // The log ends with a batch of only transaction markers, which eachBatch does not receive.
  await new Promise((resolve) => {
    consumer.on(consumer.events.END_BATCH_PROCESS, ({ payload }) => {
      if (Number(payload.lastOffset) + 1 >= Number(high)) resolve()
    })
    const eachMessage = async ({ message }) => void values.push(String(message.value))
    void consumer.run({ eachMessage })
  })
  await consumer.disconnect()
  const committed = Number(offsets.partitions[0].offset)
  const aborted = values.filter((value) => parseInt(value) % 4 === 3).length
  console.log(JSON.stringify({ committed, fenced, seen: values.length, aborted }))
}

void main()
