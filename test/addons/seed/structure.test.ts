import { expect, test } from 'vitest'
import { systemClock } from '../../../base/clock.ts'
import { loadSeed } from '../../../src/addons/seed/load.ts'
import { MemoryFileSystem } from '../../../storage/fs/memory-fs.ts'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { AVRO_FILES } from './avro-files.ts'
import { avro, type Files, load } from './harness.ts'

const CONTAINER = Buffer.from(Object.values(AVRO_FILES)[0], 'base64')

async function structureOf(files: Files) {
  const fs = new MemoryFileSystem({ defer: (run) => run(), now: () => 0 })
  fs.mkdir('/seed')
  for (const [name, content] of Object.entries(files))
    writeFile(fs, `/seed/${name}`, Buffer.from(content))
  return loadSeed({ fs, directory: '/seed', clock: systemClock(), isStructureOnly: true })
}

const outline = ({ topics, schemas }) => ({
  topics: topics.map(({ name, partitions, config }) => ({ name, partitions, config })),
  schemas: schemas.map(({ subject, text }) => ({ subject, text })),
})

test.each([
  ['an inline record', '{ records: [{ value: a }] }', 0],
  ['a CSV file', '{ partitions: 3, records: a.csv }', 0],
  ['an Avro file', '{ records: a.avro }', 1],
  ['an Avro file with another name', '{ records: [a.csv, { file: dump }] }', 1],
  ['an Avro file with its format', '{ records: { file: dump, format: avro } }', 1],
  ['an Avro file that is stored as JSON', '{ valueSchema: null, records: a.avro }', 0],
  ['generated records', '{ valueSchema: order, records: { generate: 3 } }', 0],
])('finds the same topics and schemas as a full load, with %s', async (_, topic, added) => {
  const files = {
    'seed.yaml': `topics: { t: ${topic} }\nschemas: { order: o.avsc }\ngroups: { g: { offsets: { t: latest } } }`,
    'o.avsc': avro('Order', [{ name: 'id', type: 'long' }]),
    'a.csv': 'key,value\na,1\n',
    'a.avro': CONTAINER,
    dump: CONTAINER,
  }
  const structure = await structureOf(files)
  expect(outline(structure)).toEqual(outline(await load(files)))
  expect(structure.schemas).toHaveLength(1 + added)
  expect(structure.topics[0].data).toBeUndefined()
  expect(structure.offsets).toEqual([])
})

test('ignores record files that are missing or invalid', async () => {
  const { topics } = await structureOf({
    'seed.yaml': 'topics: { t: { records: [missing.csv, bad.jsonl] } }',
    'bad.jsonl': '{"key":',
  })
  expect(topics).toHaveLength(1)
})

test('rejects an Avro file whose schema it cannot read', async () => {
  const seed = { 'seed.yaml': 'topics: { t: { records: a.avro } }' }
  await expect(structureOf(seed)).rejects.toThrow('/seed/a.avro: no such file')
  const cut = structureOf({ ...seed, 'a.avro': CONTAINER.subarray(0, 20) })
  await expect(cut).rejects.toThrow('It may be truncated')
})
