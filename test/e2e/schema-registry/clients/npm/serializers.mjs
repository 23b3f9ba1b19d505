// Confluent's serializers for Node. Reads a task as JSON and prints its result (serializers.ts).
// The argument is the folder in which the packages are installed.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'

const require = createRequire(`${process.argv[2]}/`)
const parts = ['schemaregistry-client', 'serde/serde', 'serde/avro', 'serde/json', 'serde/protobuf']
const sr = Object.assign({}, ...parts.map((part) => require(`./package/dist/${part}`)))
const {
  createFileRegistry,
  createMutableRegistry,
  fromBinary,
  fromJson,
} = require('@bufbuild/protobuf')
const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt')

const task = JSON.parse(readFileSync(0, 'utf8'))
const { VALUE } = sr.SerdeType
const client = () => new sr.SchemaRegistryClient({ baseURLs: [task.url] })
const files = createFileRegistry(
  fromBinary(FileDescriptorSetSchema, Buffer.from(task.descriptors, 'base64')),
)
const Order = files.getMessage('shop.Order')

await client().register('npm-avro-value', { schemaType: 'AVRO', schema: task.avro })
await client().register('npm-json-value', { schemaType: 'JSON', schema: task.json })
const ofFiles = { autoRegisterSchemas: true, registry: createMutableRegistry(files) }
const writers = {
  avro: [new sr.AvroSerializer(client(), VALUE, { useLatestVersion: true }), task.order],
  json: [
    new sr.JsonSerializer(client(), VALUE, { useLatestVersion: true, validate: true }),
    task.order,
  ],
  protobuf: [new sr.ProtobufSerializer(client(), VALUE, ofFiles), fromJson(Order, task.order)],
}
const readers = {
  avro: new sr.AvroDeserializer(client(), VALUE, {}),
  json: new sr.JsonDeserializer(client(), VALUE, {}),
  protobuf: new sr.ProtobufDeserializer(client(), VALUE, {}),
}

const written = []
for (const [format, [serializer, value]] of Object.entries(writers)) {
  const topic = `npm-${format}`
  written.push({ format, topic, hex: (await serializer.serialize(topic, value)).toString('hex') })
}
const read = []
for (const { format, topic, hex } of [...task.records, ...written]) {
  read.push(await readers[format].deserialize(topic, Buffer.from(hex, 'hex')))
}
const plain = (name, value) => (name === '$typeName' ? undefined : value)
process.stdout.write(JSON.stringify({ written, read }, plain))
