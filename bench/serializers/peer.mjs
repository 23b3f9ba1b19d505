// Does the job of `samsa produce` or `samsa consume` with Confluent's JavaScript serializers, on
// kafkajs (see main.ts). It loads only the job's format, and validates JSON only when it produces,
// as Samsa does. The arguments are the folder of the installed packages and the job.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import kafkajs from 'kafkajs'

const BATCH_BYTES = 512 * 1024

const require = createRequire(`${process.argv[2]}/`)
const { action, format, topic, count, servers, url, descriptor } = JSON.parse(process.argv[3])
const { SchemaRegistryClient } = require('./package/dist/schemaregistry-client')
const { VALUE } = require('./package/dist/serde/serde').SerdeType
const serde = require(`./package/dist/serde/${format.toLowerCase()}`)
const name = format[0] + format.slice(1).toLowerCase()
const registry = new SchemaRegistryClient({ baseURLs: [url] })
const kafka = new kafkajs.Kafka({ brokers: [servers], logLevel: kafkajs.logLevel.NOTHING })
const { options, parse, print } =
  format === 'PROTOBUF' ? protobufJson() : { parse: JSON.parse, print: JSON.stringify }

// kafkajs sets negative timeouts, about which Node warns.
process.removeAllListeners('warning')
await (action === 'produce' ? produce() : consume())

function protobufJson() {
  const protobuf = require('@bufbuild/protobuf')
  const { FileDescriptorProtoSchema } = require('@bufbuild/protobuf/wkt')
  const file = protobuf.fromBinary(FileDescriptorProtoSchema, readFileSync(descriptor))
  const files = protobuf.createFileRegistry(file, () => undefined)
  const root = files.getMessage('Root')
  return {
    options: { registry: protobuf.createMutableRegistry(files) },
    parse: (line) => protobuf.create(root, JSON.parse(line)),
    print: (message) => protobuf.toJsonString(root, message, { useProtoFieldName: true }),
  }
}

async function produce() {
  const settings = { useLatestVersion: true, validate: true, ...options }
  const serializer = new serde[`${name}Serializer`](registry, VALUE, settings)
  const producer = kafka.producer({ idempotent: true })
  await producer.connect()
  const messages = []
  let bytes = 0
  for (const line of readFileSync(0, 'utf8').trimEnd().split('\n')) {
    const value = await serializer.serialize(topic, parse(line))
    messages.push({ value })
    bytes += value.length
    if (bytes < BATCH_BYTES) continue
    await producer.send({ topic, acks: -1, messages: messages.splice(0) })
    bytes = 0
  }
  if (messages.length > 0) await producer.send({ topic, acks: -1, messages })
  await producer.disconnect()
}

async function consume() {
  const deserializer = new serde[`${name}Deserializer`](registry, VALUE, {})
  // kafkajs can read only in a group.
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 })
  const { promise: finished, resolve, reject } = Promise.withResolvers()
  consumer.on(consumer.events.CRASH, ({ payload }) => reject(payload.error))
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  let left = count
  await consumer.run({
    autoCommit: false,
    async eachBatch({ batch: { messages } }) {
      let text = ''
      for (const { value } of messages)
        text += `${print(await deserializer.deserialize(topic, value))}\n`
      process.stdout.write(text)
      left -= messages.length
      if (left <= 0) resolve()
    },
  })
  await finished
  await consumer.disconnect()
}
