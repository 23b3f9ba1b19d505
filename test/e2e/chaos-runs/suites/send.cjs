// The application of all suites: `node send.cjs TOPIC` writes one record and prints its offset. It
// is not idempotent, so under lost-ack the offset is 1. With FIXED=1, topic "broken" gets 0 again.
const { Kafka, logLevel, Partitioners } = require('kafkajs')

async function send(topic) {
  const producer = new Kafka({
    brokers: [process.env.KAFKA_BOOTSTRAP_SERVERS],
    clientId: 'shop',
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 10 },
  }).producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    idempotent: topic === 'broken' && process.env.FIXED === '1',
  })
  await producer.connect()
  const [{ baseOffset }] = await producer.send({ topic, messages: [{ key: '7', value: 'tea' }] })
  await producer.disconnect()
  process.stdout.write(baseOffset)
}

void send(process.argv[2])
