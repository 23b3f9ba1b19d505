// A directory that `samsa mirror` of d4c55559 wrote is continued. Its samsa.mirror.json has
// `ranges`. ../write-mirror.ts lists what the source holds. Do not change this file.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { DeleteRecords } from '../../../protocol/api/21-delete-records.ts'
import { commit, committed, MirrorHarness, SMALL } from '../../addons/mirror/mirror-harness.ts'
import { BrokerHarness, DATA } from '../../support/broker-harness.ts'
import { append } from '../../support/requests.ts'
import { copyInto, readFrom } from '../contents.ts'

const directory = path.join(import.meta.dirname, 'mirror')
const { writtenAt } = JSON.parse(readFileSync(`${directory}.json`, 'utf8'))

/** Opens both directories, and appends one record to `events` at the source. */
async function open(): Promise<MirrorHarness> {
  const source = await BrokerHarness.start({
    set: SMALL,
    epoch: writtenAt,
    prepare: (files) => copyInto(files, path.join(directory, 'source'), DATA),
  })
  const mirror = new MirrorHarness(source.clock, () => source.network)
  copyInto(mirror.files, path.join(directory, 'copy'), '/copy')
  append(source.link(), 'events', ['new'])
  return mirror
}

test('the mirror copies only the new record', async () => {
  const mirror = await open()
  const run = await mirror.once()
  expect(run.outcome).toBe(0)
  expect(run.printed()).not.toContain('WARN')
  const records = await mirror.served((link) => readFrom(link, 'events', 0, 0))
  expect(records.map(({ value }) => value)).toEqual(['old', 'old', 'new'])
})

test('the stored range moves a local group back over a deleted local record', async () => {
  const mirror = await open()
  await mirror.served((link) => {
    append(link, 'events', ['local'])
    commit(link, 'app', 'events', 3)
    const topics = [{ name: 'events', partitions: [{ partitionIndex: 0, offset: 3 }] }]
    link.sendRequest(DeleteRecords, 2, { topics, timeoutMs: 1000 })
  })
  await mirror.once()
  await mirror.served((link) => {
    expect(committed(link, 'app')[0]).toMatch(/^events 2\b/)
    expect(readFrom(link, 'events', 0, 2).map(({ value }) => value)).toEqual(['new'])
  })
})
