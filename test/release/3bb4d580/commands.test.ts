// Commands as scripts written against 3bb4d580 use them. Do not change this file: the options, exit
// codes and JSON fields must keep working.
import path from 'node:path'
import { expect, test } from 'vitest'
import { projectWith } from '../../cli/compose/harness.ts'
import { samsaProcess } from '../../support/samsa-process.ts'
import { run } from '../6f18e020/command-line.ts'

test('compose reports the replaced services, and keeps the name of the data volume', async () => {
  const { report, kafka } = await projectWith({ kafka: { image: 'apache/kafka:3.9.1' } }).apply()
  expect(report).toMatchObject({
    file: 'compose.override.yaml',
    earlierFiles: [],
    replaced: [
      {
        service: 'kafka',
        role: 'broker',
        image: 'apache/kafka:3.9.1',
        like: '3.9',
        volume: 'samsa-kafka-data',
        consoleUrl: expect.stringMatching(/^http:\/\/localhost:\d+$/),
        profiles: [],
      },
    ],
    clusters: [],
    kept: [],
    warnings: expect.any(Array),
    commands: {
      start: expect.arrayContaining(['up', '-d']),
      logs: expect.arrayContaining(['logs', 'kafka']),
      undo: expect.arrayContaining(['up', '-d']),
    },
  })
  expect(kafka.volumes).toContainEqual(expect.objectContaining({ source: 'samsa-kafka-data' }))
})

test('example lists the examples', async () => {
  const { out } = await samsaProcess(['example', 'list', '--json'])
  expect(JSON.parse(out)).toContainEqual(
    expect.objectContaining({ name: 'three-brokers', summary: expect.any(String), needs: [] }),
  )
})

test('log verify gives each finding a code', async () => {
  const partition = path.join(import.meta.dirname, 'killed', 'states-0')
  const out = await run(['log', 'verify', partition, '--segments-only', '--notes', '--json'])
  const lines = out
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line))
  expect(lines).toContainEqual(expect.objectContaining({ code: 'offset-gap', severity: 'note' }))
  expect(lines.at(-1)).toMatchObject({ kind: 'summary', errors: 0 })
})

test('protocol prints the fields of one version', async () => {
  expect(await run(['protocol', 'Fetch', '4'])).toMatch(/isolationLevel +int8/)
})

test('run passes the address of the MQTT port to its command', async () => {
  const options = ['--mqtt', '--env', 'URL={mqtt}', '--env', 'PORT={mqtt-port}']
  const script = 'const { MQTT_URL, URL, PORT } = process.env; console.log(MQTT_URL, URL, PORT)'
  const { out } = await samsaProcess(['run', ...options, '--', process.execPath, '-e', script])
  expect(out).toMatch(/^(mqtt:\/\/\S+:(\d+)) \1 \2$/m)
})
