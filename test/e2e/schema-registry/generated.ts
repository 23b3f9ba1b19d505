// Reads the records of `samsa produce --generate` in Python and Java. Python uses Confluent's
// deserializers. Those for Java are not on Maven Central, so Java uses Confluent's registry client
// with Apache Avro, protobuf-java and the Everit validator.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { programOutput } from '../../support/program.ts'
import { classPath, TOOLS_VERSION } from '../apache-kafka/libs.ts'
import { mavenLibs } from '../real-clients/maven.ts'
import { ORDER_SCHEMAS } from './order-schemas.ts'
import { CLIENTS, python } from './serializers.ts'

const COUNT = 100

export async function checkGenerated(
  { servers, url, home }: { servers: string; url: string; home: string },
  say: (line: string) => void,
): Promise<void> {
  const samsa = (...words: string[]) =>
    programOutput(process.execPath, [
      'bin/samsa',
      ...words,
      '-b',
      servers,
      '--schema-registry',
      url,
    ])
  const topics = Object.keys(ORDER_SCHEMAS)
  const expected: string[] = []
  for (const topic of topics) {
    const file = path.join(home, `order.${topic}`)
    writeFileSync(file, ORDER_SCHEMAS[topic])
    await samsa('produce', topic, '--value-schema', file, '--generate', `${COUNT}`)
    for (const line of (await samsa('consume', topic, '--from-beginning')).trim().split('\n')) {
      const { id, city } = JSON.parse(line)
      expected.push(`${id} ${city}`)
    }
  }
  assert.equal(new Set(expected).size, topics.length * COUNT)
  const libs = mavenLibs('registry-readers', `${CLIENTS}/java-readers/pom.xml`)
  const jars = `${libs}/*${path.delimiter}${classPath(TOOLS_VERSION)}`
  const readers = {
    python: [python(), '-B', `${CLIENTS}/python/generated.py`],
    java: ['java', '-cp', jars, `${CLIENTS}/java-readers/ReadGenerated.java`],
  }
  for (const [name, [command, ...words]] of Object.entries(readers)) {
    const output = await programOutput(command, [...words, servers, url, `${COUNT}`])
    assert.deepEqual(output.match(/(?<=^order ).*/gm), expected, name)
    say(`${name}: read ${COUNT} generated records each of Avro, JSON Schema and Protobuf`)
  }
}
