// Runs Confluent's serializers for Python, Go and Node against the registry of `samsa start`. Each
// client writes one order in each format, and reads the records of all clients.
import assert from 'node:assert/strict'
import path from 'node:path'
import descriptor from 'protobufjs/ext/descriptor.js'
import { programOutput, runProgram } from '../../support/program.ts'
import { fetched } from '../real-clients/fetched.ts'
import { pythonWith } from '../real-clients/matrix/clients/python.ts'
import { installed } from '../real-clients/prepare.ts'

export const CLIENTS = 'test/e2e/schema-registry/clients'
export const order = { item: 'Käse </b> 😀', price: { cents: 450 } }
const money = { type: 'record', name: 'Money', fields: [{ name: 'cents', type: 'int' }] }
const avro = {
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'item', type: 'string' },
    { name: 'price', type: money },
  ],
}
const json = {
  title: 'Order',
  type: 'object',
  properties: {
    item: { type: 'string' },
    price: { type: 'object', properties: { cents: { type: 'integer' } } },
  },
}

/**
 * Returns a base64 descriptor set in which shop.Order is the second message of a file that imports
 * another file.
 */
function descriptors(): string {
  const [INT32, STRING, MESSAGE] = [5, 9, 11]
  const field = (name: string, number: number, type: number) => ({
    name,
    jsonName: name,
    number,
    type,
    label: 1,
  })
  const price = { ...field('price', 2, MESSAGE), typeName: '.shop.Money' }
  const file = [
    { name: 'money.proto', messageType: [{ name: 'Money', field: [field('cents', 1, INT32)] }] },
    {
      name: 'order.proto',
      dependency: ['money.proto'],
      messageType: [{ name: 'Empty' }, { name: 'Order', field: [field('item', 1, STRING), price] }],
    },
  ].map((each) => ({ ...each, package: 'shop', syntax: 'proto3' }))
  return Buffer.from(descriptor.FileDescriptorSet.encode({ file }).finish()).toString('base64')
}

export function python(): string {
  return pythonWith('registry-python', `${CLIENTS}/python/pins.txt`)
}

/**
 * Unpacks Confluent's package instead of installing it, because its dependencies include 170 MB of
 * clients for key management services.
 */
export function npmPackages(): string {
  return installed('registry-npm', `${CLIENTS}/npm`, (cwd) => {
    const file = runProgram('npm', ['pack', '--silent', '@confluentinc/schemaregistry@1.10.1'], {
      cwd,
    })
    runProgram('tar', ['xzf', file.trim()], { cwd })
  })
}

const PROGRAMS: Readonly<Record<string, () => readonly string[]>> = {
  python: () => [python(), '-B', `${CLIENTS}/python/serializers.py`],
  npm: () => [process.execPath, `${CLIENTS}/npm/serializers.mjs`, npmPackages()],
  go() {
    const files = ['go.mod', 'go.sum', 'main.go'].map((name) => `${CLIENTS}/go/${name}`)
    const built = fetched('registry-go', files, (fresh) => {
      const build = ['go', 'build', '-C', `${CLIENTS}/go`, '-o', path.join(fresh, 'serializers')]
      runProgram('nice', build, { timeoutMs: 900_000 })
    })
    return [path.join(built, 'serializers')]
  },
}

export async function checkSerializers(
  { url }: { url: string },
  say: (line: string) => void,
): Promise<void> {
  const records = new Map<string, unknown>()
  // The first two clients run again to read the records that the later ones wrote.
  for (const name of ['python', 'npm', 'go', 'python', 'npm']) {
    const { written, read } = await runSerializers(name, url, [...records.values()])
    assert.deepEqual(
      read,
      Array.from({ length: records.size + 3 }, () => order),
      name,
    )
    for (const record of written) records.set(record.topic, record)
    say(`${name}: wrote Avro, JSON Schema and Protobuf, and read ${read.length} records`)
  }
}

/** Lets a client write the order in each format, and read `records` and then its own. */
export async function runSerializers(name: string, url: string, records: readonly unknown[]) {
  const task = {
    url,
    order,
    avro: JSON.stringify(avro),
    json: JSON.stringify(json),
    descriptors: descriptors(),
  }
  const [command, ...words] = PROGRAMS[name]()
  const input = JSON.stringify({ ...task, records })
  return JSON.parse(await programOutput(command, words, { input }))
}
