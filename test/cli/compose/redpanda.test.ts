import path from 'node:path'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import { projectWith } from './harness.ts'
import { sampleSize } from '../../support/sample.ts'

const image = 'redpandadata/redpanda:v24.2.7'

async function convert(service: object, files: Record<string, string> = {}) {
  const project = projectWith({ kafka: { image, ...service } })
  for (const [name, text] of Object.entries(files)) project.context.addFile(name, text)
  const { kafka, warnings } = await project.apply()
  const listeners = loadConfig(kafka).listeners.map(
    ({ port, advertised }) => `${port} as ${advertised?.host}:${advertised?.port}`,
  )
  return { listeners, warnings, command: kafka['command'] }
}

test.for([
  [
    'internal://kafka:9092,external://localhost:19092',
    ['9092 as kafka:9092', '19092 as localhost:19092'],
  ],
  ['outside://localhost:19092', ['9092 as localhost:19092']],
  ['kafka', ['9092 as kafka:9092']],
  ['$HOSTNAME:9092', ['9092 as kafka:9092']],
  ['$(hostname -f):9092', ['9092 as kafka:9092']],
  ['${HOST}:${PORT:-29092}', ['9092 as shop:29092']],
] as const)('starts with only --advertise-kafka-addr %s', async ([address, expected]) => {
  const command = ['sh', '-c', `rpk redpanda start --advertise-kafka-addr ${address}`]
  const { listeners, warnings } = await convert({ command, environment: { HOST: 'shop' } })
  expect(listeners).toEqual(expected)
  expect(warnings).not.toContain('advertise')
})

test('advertises the service instead of a host that needs a shell', async () => {
  const command = ['sh', '-c', 'rpk redpanda start --advertise-kafka-addr $(cat /ip):9092']
  const { listeners, warnings } = await convert({ command })
  expect(listeners).toEqual(['9092 as kafka:9092'])
  expect(warnings).toContain('advertises kafka:9092 instead of $(cat /ip)')
})

test("reads rpk's variables, unless a flag overrides them", async () => {
  const environment = {
    REDPANDA_KAFKA_ADDRESS: 'in://0.0.0.0:29092',
    REDPANDA_ADVERTISE_KAFKA_ADDRESS: 'in://kafka:29092',
  }
  expect((await convert({ environment })).listeners).toEqual(['29092 as kafka:29092'])
  const command = ['redpanda', 'start', '--advertise-kafka-addr=in://shop:1']
  expect((await convert({ environment, command })).listeners).toEqual(['29092 as shop:1'])
})

test.for([
  ['config/redpanda.yaml', '/etc/redpanda/redpanda.yaml'],
  ['config', '/etc/redpanda/'],
])('reads the listeners of a mounted %s', async ([source, target]) => {
  const text = `
redpanda:
  kafka_api: [{ name: in, address: 0.0.0.0, port: 1111 }, { name: out, port: 2222 }]
  advertised_kafka_api: [{ name: out, address: localhost, port: 3333 }, { name: in, address: kafka, port: 1111 }]
schema_registry:
  schema_registry_api: { port: 4444 }`
  const volumes = [{ type: 'bind', source: path.resolve(source), target }]
  const result = await convert({ volumes }, { [path.resolve('config/redpanda.yaml')]: text })
  expect(result.listeners).toEqual(['1111 as kafka:1111', '2222 as localhost:3333'])
  expect(result.command).toContain('--schema-registry-port=4444')
})

test('warns about an invalid redpanda.yaml', async () => {
  const source = path.resolve('redpanda.yaml')
  const volumes = [{ type: 'bind', source, target: '/etc/redpanda/redpanda.yaml' }]
  const { warnings } = await convert({ volumes }, { [source]: 'redpanda: [' })
  expect(warnings).toContain('Cannot read redpanda.yaml')
})

test('any combination of listener names starts, and every address is advertised or named', async () => {
  const names = fc.uniqueArray(fc.constantFrom('', 'in', 'out', 'a.b'), { maxLength: 3 })
  const flag = (name: string, host: string, all: string[]) =>
    all.map((one, i) => `--${name}=${one && `${one}://`}${host}:${9092 + i}`)
  await fc.assert(
    fc.property(names, names, async (bound, advertised) => {
      const flags = [
        ...flag('kafka-addr', '0.0.0.0', bound),
        ...flag('advertise-kafka-addr', 'shop', advertised),
      ]
      const { listeners, warnings } = await convert({ command: ['redpanda', 'start', ...flags] })
      for (const i of advertised.keys())
        expect(`${listeners.join()} ${warnings}`).toContain(`shop:${9092 + i}`)
    }),
    { seed: 31, numRuns: sampleSize(60) },
  )
})

test('applies topic defaults, and warns of an invalid one and of the missing rpk', async () => {
  const set = [
    'auto_create_topics_enabled=false',
    'default_topic_partitions=3',
    'retention_bytes=x',
  ]
  const command = ['redpanda', 'start', ...set.flatMap((one) => ['--set', `redpanda.${one}`])]
  const { kafka, warnings } = await projectWith({ kafka: { image, command } }).apply()
  expect(loadConfig(kafka).get('num.partitions')).toBe(3)
  expect(loadConfig(kafka).get('auto.create.topics.enable')).toBe(false)
  expect(warnings).toContain('ignores retention_bytes')
  expect(warnings).toContain('no rpk')
})

const mounted = { volumes: [{ type: 'bind', source: '/conf', target: '/etc/redpanda' }] }
const withSet = (setting: string) => ({ command: ['redpanda', 'start', '--set', setting] })

test.for([
  [withSet('redpanda.enable_sasl=true'), {}],
  [{ ...withSet('redpanda.enable_sasl=true'), profiles: ['later'] }, {}],
  [withSet('redpanda.kafka_api_tls={enabled: true}'), {}],
  [mounted, { '/conf/.bootstrap.yaml': 'kafka_enable_authorization: true' }],
  [
    mounted,
    {
      '/conf/redpanda.yaml': 'pandaproxy: {pandaproxy_api: [{authentication_method: http_basic}]}',
    },
  ],
  [mounted, { '/conf/redpanda.yaml': 'redpanda: {enable_sasl: [' }],
  [{ command: ['sh', '-c', 'rpk redpanda start & rpk cluster config set enable_sasl true'] }, {}],
] as const)('writes nothing for the protected service %j %j', async ([service, files]) => {
  await expect(convert(service, files)).rejects.toThrow(/lose its protection.*Nothing was written/s)
})

test('converts a service that turns SASL off', async () => {
  expect((await convert(withSet('redpanda.enable_sasl=false'))).listeners).toHaveLength(1)
})
