// Seeds that load, but probably not as their author meant, and input past the limits.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { silentLogger } from '../../../base/logger.ts'
import { CreateTopics } from '../../../protocol/api/19-create-topics.ts'
import { loadSeed } from '../../../src/addons/seed/load.ts'
import { createMissingTopics } from '../../../src/addons/seed/topics.ts'
import { Client, produce } from '../../../src/client/index.ts'
import { Link } from '../../../src/client/connection/link.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { exportFiles, type Files, lines, load, NOW, startTarget } from './harness.ts'
import { sampledTest } from '../../support/full-test.ts'
import { skipWithout } from '../../support/platform.ts'

const manifest = (file: string, more = '') => `topics:\n  t:\n    records: ${file}\n${more}`

async function warningsOf(files: Files) {
  const warnings: string[] = []
  await load(files, {}, warnings)
  return warnings
}

test.each([
  [1_798_135_200, 'looks like seconds'],
  [20_261_224, 'looks like a date'],
])('warns once per file about the timestamp %d', async (timestamp, hint) => {
  const files = {
    'seed.yaml': manifest('[a.csv, b.jsonl]'),
    'a.csv': `value,timestamp,offset\nx,5,0\nx,${timestamp},1\nx,${timestamp},2`,
    'b.jsonl': lines([{ value: 'x', timestamp }]),
  }
  expect(await warningsOf(files)).toEqual([
    expect.stringContaining(`a.csv:3: The timestamp ${timestamp} ${hint}`),
    expect.stringContaining(`b.jsonl:1: The timestamp ${timestamp} ${hint}`),
  ])
})

test('asks a single broker only for the replicas that it can have', async () => {
  const { client } = await startTarget()
  const send = vi.spyOn(Link.prototype, 'call')
  onTestFinished(() => send.mockRestore())
  const { topics } = await load({ 'seed.yaml': 'topics: {t: {replicas: 3}}' })
  await createMissingTopics(client, topics, { log: silentLogger })
  const drafts = send.mock.calls.flatMap(([{ api, draft }]) => (api === CreateTopics ? draft : []))
  expect(drafts).toMatchObject([{ topics: [{ name: 't', replicationFactor: 1 }] }])
})

test('rejects a link that leaves the folder', async (context) => {
  skipWithout(context, 'symbolic links')
  const home = realpathSync(mkdtempSync(path.join(tmpdir(), 'samsa-seed-')))
  onTestFinished(() => rmSync(home, { recursive: true }))
  mkdirSync(`${home}/seed`)
  mkdirSync(`${home}/seed-data`)
  for (const file of ['seed/r.jsonl', 'seed-data/r.jsonl']) {
    writeFileSync(`${home}/${file}`, '{"value":1}')
  }
  symlinkSync('r.jsonl', `${home}/seed/in.jsonl`)
  symlinkSync('../seed-data/r.jsonl', `${home}/seed/out.jsonl`)
  symlinkSync('../seed-data', `${home}/seed/folder`)
  symlinkSync('seed', `${home}/link`)
  const loadWith = (file: string) => {
    writeFileSync(`${home}/seed/seed.yaml`, manifest(file))
    return loadSeed({ fs: nodeFileSystem(), directory: `${home}/link`, clock: systemClock() })
  }
  expect((await loadWith('in.jsonl')).topics[0].data.records).toHaveLength(1)
  for (const file of ['out.jsonl', 'folder/r.jsonl']) {
    await expect(loadWith(file)).rejects.toThrow(
      `link to ${home}/seed-data/r.jsonl, which is outside`,
    )
  }
})

const DEEP = '['.repeat(100_000) + ']'.repeat(100_000)
const KCAT_LINE = '{"topic":"t","partition":0,"offset":0,"payload":"a"'

test('stores a deeply nested key and value, as a test of a consumer may need', async () => {
  const record = `{"key":${DEEP},"value":${DEEP}}`
  const { topics } = await load({ 'seed.yaml': manifest('a.jsonl'), 'a.jsonl': record })
  const [{ key, value }] = topics[0].data.records
  expect([String(key) === DEEP, String(value) === DEEP]).toEqual([true, true])
})

test.each([
  ['s.avsc', '{"type":"array","items":"int"}'],
  ['s.json', '{"type":"array","items":{"$ref":"#"}}'],
  ['s.proto', 'syntax = "proto3"; message A { repeated A a = 1; }'],
])('rejects a deeply nested value for the schema %s', async (name, schema) => {
  const files = { 'seed.yaml': manifest('a.jsonl', `schemas: {t-value: ${name}}`), [name]: schema }
  await expect(load({ ...files, 'a.jsonl': `{"value":${DEEP}}` })).rejects.toThrow('a.jsonl:1')
})

sampledTest(3).each([
  ['a.jsonl', `{"value":1,"partition":${DEEP}}`, 'more than 1000 levels'],
  ['a.jsonl', `{"value":1,"headers":${DEEP}}`, 'more than 1000 levels'],
  ['a.jsonl', `{"value":1,"valueSchema":{"version":${DEEP}}}`, 'more than 1000 levels'],
  ['a.jsonl', `{"value":1}\n${DEEP}`, 'more than 1000 levels'],
  ['a.jsonl', `{"value":${'['.repeat(700_000)}`, 'more than 600000 levels'],
  ['a.jsonl', `${KCAT_LINE}}\n${KCAT_LINE},"ts":${DEEP}}`, 'more than 1000 levels'],
  ['a.csv', `value,headers\n1,"[[""a"",${DEEP}]]"`, 'more than 1000 levels'],
  ['a.csv', `key,value\n${','.repeat(200_000)}`, 'more than 100000 cells'],
  ['a.csv', `value\n"${'""'.repeat(2_000_000)}"`, 'exceeds the limit of 1048588 bytes'],
])('rejects %s past a limit (%#)', async (name, content, message) => {
  await expect(load({ 'seed.yaml': manifest(name), [name]: content })).rejects.toThrow(message)
})

test.each<Files>([
  { 'seed.yaml': manifest('a.csv'), 'a.csv': 'value,timestamp\n1,\x1b[2J' },
  { 'seed.yaml': manifest('a.jsonl'), 'a.jsonl': '\x1b[2J' },
  { 'seed.yaml': '"\\e[2J": 1' },
])('escapes control characters in an error (%#)', async (files) => {
  const { message } = await load(files).catch((error) => error)
  expect(message).toContain('\\u001b[2J')
  expect(message).not.toContain('\x1b')
})

test('names what differs from the seed, and stays silent if nothing does', async () => {
  const target = await startTarget()
  const seed = (value: string, config: string) =>
    load({
      'seed.yaml': manifest('a.jsonl', `    config: {${config}}`),
      'a.jsonl': lines([{ key: 'k', value, timestamp: 5 }]),
    })
  const same = 'cleanup.policy: "compact, delete", min.cleanable.dirty.ratio: 0.50'
  await target.apply(await seed('a', same))
  await produce(target.client, 't', [{ key: Buffer.from('k'), value: null, timestamp: NOW }], {})
  await target.apply(await seed('a', same))
  expect(target.warnings).toEqual([])
  await target.apply(await seed('a', 'max.message.bytes: 5000'))
  await target.apply(await seed('b', 'cleanup.policy: delete'))
  expect(target.warnings).toEqual([
    expect.stringMatching(
      /^Topic t differs from the seed: max.message.bytes is 1048588 .*5000\. To/,
    ),
    expect.stringMatching(
      /is compact, ?delete instead of delete; its record files .*topics alter t .*\/seed --reload/s,
    ),
  ])
})

test('seeding and exporting get no error responses from a broker without an authorizer', async () => {
  const target = await startTarget()
  const send = vi.spyOn(Client.prototype, 'send')
  onTestFinished(() => send.mockRestore())
  const acls = "acls: [{principal: 'User:a', topic: t, operations: all}]"
  await target.apply(await load({ 'seed.yaml': `topics: {t: 3}\n${acls}` }))
  await exportFiles(target.client, {
    topics: ['t'],
    maxRecords: 1,
    registry: undefined,
    warn() {},
    exported() {},
  })
  const responses = JSON.stringify(send.mock.settledResults)
  expect(responses).toContain('"errorCode":0')
  expect(responses.match(/"errorCode":[1-9]\d*/g)).toBeNull()
  expect(target.warnings).toEqual([expect.stringContaining("Skipping the seed's ACLs")])
})
