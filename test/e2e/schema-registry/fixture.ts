// Exchanges records between the control port, on which all fixtures are built, and other libraries:
// Confluent's Python serializers in all three formats, and Avro's Java library.
import assert from 'node:assert/strict'
import { type RemoteKafka, remoteKafka } from '../../../src/testing/remote.ts'
import { stablePort } from '../../support/port.ts'
import { programOutput, startProgram } from '../../support/program.ts'
import { classPath, TOOLS_VERSION } from '../apache-kafka/libs.ts'
import { mavenLibs } from '../real-clients/maven.ts'
import { CLIENTS, order, runSerializers } from './serializers.ts'

export async function checkFixture(
  { home }: { home: string },
  say: (line: string) => void,
): Promise<void> {
  const port = await stablePort()
  const ports = ['--port', '0', '--schema-registry-port', '0', '--control-port', String(port)]
  const words = ['bin/samsa', 'start', '--memory', '--no-console', ...ports]
  const broker = startProgram(process.execPath, words, { logFile: `${home}/fixture.log` })
  try {
    const [, url] = await broker.line(/\n +schemas +(\S+)\n/, 120_000)
    const kafka = remoteKafka({ controlUrl: `http://127.0.0.1:${port}`, bootstrapServers: '' })
    const ours = []
    for (const { format, topic, hex } of (await runSerializers('python', url, [])).written) {
      await assertDecodes(kafka, topic, hex)
      const valueSchema = {
        subject: `${topic}-value`,
        ...(format === 'protobuf' && { message: 'Order' }),
      }
      await kafka.produce(format, { value: order, valueSchema })
      const bytes = (await kafka.waitFor(format)).valueBytes()!
      ours.push({ format, topic, hex: Buffer.from(bytes).toString('hex') })
    }
    assert.deepEqual(
      ours.map(({ format }) => format),
      ['avro', 'json', 'protobuf'],
    )
    const { read } = await runSerializers('python', url, ours)
    assert.deepEqual(read.slice(0, 3), [order, order, order])
    say('fixture: exchanged Avro, JSON Schema and Protobuf with Python')

    const jars = `${mavenLibs('registry-debezium', `${CLIENTS}/java/pom.xml`)}/*:${classPath(TOOLS_VERSION)}`
    const java = ['-cp', jars, `${CLIENTS}/java/AvroRecords.java`, url, ours[0].hex]
    const [json, hex] = (await programOutput('java', java)).split('\n').slice(-2)
    assert.deepEqual(JSON.parse(json), order)
    await assertDecodes(kafka, 'java-avro', hex)
    say('fixture: exchanged Avro with Java')
  } finally {
    await broker.stop()
  }
}

async function assertDecodes(kafka: RemoteKafka, topic: string, hex: string): Promise<void> {
  const bytes = Buffer.from(hex, 'hex')
  await kafka.produce(topic, { key: bytes, value: bytes })
  const [record] = await kafka.records(topic)
  assert.deepEqual([record.decodedKey(), record.decoded()], [order, order], topic)
}
