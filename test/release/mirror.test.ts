// A directory that `samsa mirror` of a release wrote is served and continued. write-mirror.ts lists
// what the source holds.
import { describe, expect, test } from 'vitest'
import { Produce } from '../../protocol/api/00-produce.ts'
import { DeleteRecords } from '../../protocol/api/21-delete-records.ts'
import { buildBatch } from '../../protocol/records/builder.ts'
import { commit, committed, MirrorHarness, SMALL } from '../addons/mirror/mirror-harness.ts'
import { BrokerHarness, DATA } from '../support/broker-harness.ts'
import type { RawLink } from '../support/raw-link.ts'
import { append, produceDraft } from '../support/requests.ts'
import { copyInto, readFrom } from './contents.ts'
import { notesOf, recordedPath, releasesWith } from './recorded.ts'

/** The samsa.mirror.json of this release has neither `currentAt` nor `ranges`. */
const FIRST_FORMAT = '9f0bcf9e'
const OLD = ['0 a=old', '1 b=old']

const recordsOf = (link: RawLink, topic: string) =>
  readFrom(link, topic, 0, 0).map(({ offset, key, value }) => `${offset} ${key}=${value}`)

async function open(release: string) {
  const source = await BrokerHarness.start({
    set: SMALL,
    epoch: notesOf(release, 'mirror').writtenAt,
    prepare: (files) => copyInto(files, recordedPath(release, 'mirror/source'), DATA),
  })
  const mirror = new MirrorHarness(source.clock, () => source.network)
  copyInto(mirror.files, recordedPath(release, 'mirror/copy'), '/copy')
  const write = (topic: string, key: string, value: string | null) => {
    const record = { key: Buffer.from(key), value: value === null ? null : Buffer.from(value) }
    const batch = buildBatch([{ ...record, timestamp: source.clock.now() }])
    source.link().sendRequest(Produce, 9, produceDraft(topic, batch))
  }
  const contents = () =>
    mirror.served((link) => ({
      events: recordsOf(link, 'events'),
      table: recordsOf(link, 'table'),
      readers: committed(link, 'readers').map((line) => line.split(' ', 2).join(' ')),
    }))
  return { source, mirror, write, contents }
}

describe.each(releasesWith('mirror'))('%s', (release) => {
  test('a broker serves all records and committed offsets of the copy', async () => {
    const { contents } = await open(release)
    expect(await contents()).toEqual({ events: OLD, table: OLD, readers: ['events 1'] })
  })

  test('the mirror copies only the new records', async () => {
    const { mirror, write, contents } = await open(release)
    await mirror.pass(2000)
    for (const topic of ['events', 'table']) write(topic, 'c', 'new')
    const run = await mirror.once()
    expect(run.outcome).toBe(0)
    expect(run.printed()).toContain('Copied: 2 topics, 2 records')
    expect(run.printed()).not.toContain('WARN')
    const all = [...OLD, '2 c=new']
    expect(await contents()).toEqual({ events: all, table: all, readers: ['events 1'] })
  })

  test('the mirror drops a key whose tombstone the source has cleaned since', async () => {
    const { source, mirror, write, contents } = await open(release)
    for (const value of [null, 'new']) {
      write('table', value === null ? 'a' : 'c', value)
      await source.broker().logs.roll('table')
      await mirror.settled(source.broker().logs.compact('table'))
      await mirror.pass(2000)
    }
    expect((await mirror.once()).printed()).toContain('copied again')
    expect(await contents()).toMatchObject({ events: OLD, table: ['1 b=old', '3 c=new'] })
  })
})

test.each(releasesWith('mirror').filter((release) => release !== FIRST_FORMAT))(
  'the stored range moves a local group back over a deleted local record (%s)',
  async (release) => {
    const { source, mirror } = await open(release)
    append(source.link(), 'events', ['new'])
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
  },
)
