// seeded/data is what `samsa start --seed seeded/seed` of this release wrote. Its records are from
// 2020, so retention would delete them at once if their age were measured by timestamp.
import path from 'node:path'
import { expect, test } from 'vitest'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { seededSettings } from '../../../src/cli/start/seeded-directory.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { copyInto, readFrom } from '../contents.ts'
import { scratchCopy } from '../recorded.ts'

const data = path.join(import.meta.dirname, 'seeded', 'data')

test('a seeded directory of the release still measures the age of records by arrival', () => {
  const directory = scratchCopy('e3fb0cb1', 'seeded/data')
  const config = loadConfig({ set: [`log.dirs=${directory}`, 'samsa.shortcuts=false'] })
  expect(seededSettings(nodeFileSystem(), config)).toEqual(['samsa.record.age=arrival'])
})

test('a seeded directory of the release opens with its records', async () => {
  const harness = await BrokerHarness.start({ prepare: (files) => copyInto(files, data, DATA) })
  expect(readFrom(harness.link(), 'orders', 0, 0)).toMatchObject([
    { offset: 0, timestamp: 1_577_836_800_000 },
    { offset: 1, timestamp: 1_577_836_801_000 },
  ])
  expect(harness.lines.filter((line) => /^(WARN|ERROR)/.test(line))).toEqual([])
})
