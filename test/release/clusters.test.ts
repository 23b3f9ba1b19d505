// Tests that data directories written by a multi-node cluster of a released version start again as
// a cluster without data loss.
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { Fetch } from '../../protocol/api/01-fetch.ts'
import { OffsetFetch } from '../../protocol/api/09-offset-fetch.ts'
import { errors } from '../../protocol/errors.ts'
import { ClusterHarness } from '../support/cluster-harness.ts'
import { sampledTest } from '../support/full-test.ts'
import { fetchDraft, fetched } from '../support/requests.ts'
import { sampleAt } from '../support/sample-at.ts'
import { Links, TxnClient } from '../support/txn-client.ts'
import { committedValues } from '../support/txn-producer.ts'
import { copyInto } from './contents.ts'
import { releasesWith } from './recorded.ts'

const READ_COMMITTED = 1
const TIMEOUT_MS = 60_000

interface ClusterContents {
  readonly writtenAt: number
  readonly clusterId: string
  /** Values by topic and partition. */
  readonly committed: Record<string, string[][]>
  readonly groups: Record<string, Record<string, Record<string, number>>>
  /** Transactional id of an open transaction. */
  readonly open?: string
}

function found(name: string) {
  const place = path.join(import.meta.dirname, name)
  const contents = JSON.parse(readFileSync(`${place}.json`, 'utf8')) as ClusterContents
  const bench = new ClusterHarness({
    epoch: contents.writtenAt,
    findsClusterId: true,
    prepare: (disk, id) => {
      const own = path.join(place, `node${id}`)
      if (existsSync(own)) copyInto(disk, own, '/data')
    },
  })
  return { bench, contents, links: new Links(bench, new Set([1, 2, 3])) }
}

/** Waits until a read_committed consumer sees these values. */
async function expectValues(links: Links, topic: string, expected: string[][]): Promise<void> {
  for (const [partition, values] of expected.entries()) {
    let last: string[] = []
    const errorCode = await links.settled(
      () => links.leaderOf(topic, partition),
      async (to) => {
        const draft = { ...fetchDraft(topic, { partition }), isolationLevel: READ_COMMITTED }
        const reply = await links.sendRequest(to, Fetch, 12, draft)
        if (reply === undefined) return undefined
        const found = fetched(reply)
        last = found.errorCode === errors.NONE ? committedValues(found) : []
        return last.length < values.length ? undefined : found.errorCode
      },
    )
    expect([topic, partition, errorCode, last]).toEqual([topic, partition, errors.NONE, values])
  }
}

sampledTest(15).each(releasesWith('cluster'))(
  'three killed nodes keep their transactions and abort the open one (%s)',
  async (commit) => {
    const { bench, contents, links } = found(`${commit}/cluster`)
    for (const id of [1, 2, 3]) bench.boot(id)
    for (const id of [1, 2, 3]) expect((await bench.running(id)).clusterId).toBe(contents.clusterId)
    for (const [topic, values] of Object.entries(contents.committed)) {
      await expectValues(links, topic, values)
    }
    for (const [groupId, topics] of Object.entries(contents.groups)) {
      const draft = { groups: [{ groupId, topics: null }], requireStable: false }
      let offsets: unknown
      await links.settled(
        () => links.coordinatorOf(0, groupId),
        async (to) => {
          const group = (await links.sendRequest(to, OffsetFetch, 8, draft))?.groups[0]
          offsets = Object.fromEntries(
            (group?.topics ?? []).map(({ name, partitions }) => [
              name,
              Object.fromEntries(
                partitions.map(({ partitionIndex, committedOffset }) => [
                  partitionIndex,
                  committedOffset,
                ]),
              ),
            ]),
          )
          return group?.errorCode
        },
      )
      expect(offsets).toEqual(topics)
    }
    // A new producer with the same transactional ID fences the old one, and consumers continue past
    // its transaction.
    const producer = new TxnClient(links, contents.open!, false)
    expect(await producer.init(TIMEOUT_MS)).toBe(errors.NONE)
    expect(await producer.write('orders', 0, 'next')).toBe(errors.NONE)
    expect(await producer.end(true)).toBe(errors.NONE)
    const [first] = contents.committed['orders']!
    await expectValues(links, 'orders', [[...first!, 'next']])
    expect(bench.failures).toEqual([])
  },
)

test.each(sampleAt([1], releasesWith('growing')))(
  'killed new voters do not form a cluster without the node that has the data (%s)',
  async (commit) => {
    const { bench, contents, links } = found(`${commit}/growing`)
    bench.boot(2)
    bench.boot(3)
    for (let second = 0; second < 20; second++) {
      bench.clock.advance(1000)
      await bench.settle()
    }
    expect([2, 3].map((id) => bench.node(id)!.broker)).toEqual([undefined, undefined])
    bench.boot(1)
    for (const id of [1, 2, 3]) expect((await bench.running(id)).clusterId).toBe(contents.clusterId)
    await expectValues(links, 'orders', contents.committed['orders']!)
    expect(bench.failures).toEqual([])
  },
)
