// The service with kafkajs.
const { Kafka } = require('kafkajs')
const { handle } = require('./handler.cjs')

const [brokers, mode, groupId, input, output] = process.argv.slice(2)
const kafka = new Kafka({ brokers: brokers.split(',') })
const consumer = kafka.consumer({ groupId })
const isTransactional = mode === 'transactional'
const producer = kafka.producer(
  isTransactional ? { transactionalId: groupId, idempotent: true, maxInFlightRequests: 1 } : {},
)

function forward({ message }, sender = producer) {
  const send = (value) => sender.send({ topic: output, messages: [{ value }] })
  return handle(String(message.value), send)
}

async function forwardInTransaction({ topic, partition, message }) {
  const transaction = await producer.transaction()
  try {
    await forward({ message }, transaction)
    const partitions = [{ partition, offset: String(Number(message.offset) + 1) }]
    await transaction.sendOffsets({ consumerGroupId: groupId, topics: [{ topic, partitions }] })
    await transaction.commit()
  } catch (error) {
    await transaction.abort()
    throw error
  }
}

function consume() {
  return consumer.run(
    isTransactional
      ? { autoCommit: false, eachMessage: forwardInTransaction }
      : { eachMessage: forward },
  )
}

function onCrash({ payload: { error, restart } }) {
  if (restart) return
  // kafkajs does not restart the consumer if its only broker stops during FindCoordinator.
  if ((error.cause ?? error).name === 'KafkaJSGroupCoordinatorNotFound') setTimeout(consume, 300)
  else process.exit(1)
}

async function main() {
  consumer.on(consumer.events.CRASH, onCrash)
  await producer.connect()
  await consumer.connect()
  await consumer.subscribe({ topic: input })
  await consume()
}

void main()
