// Tests every supported metadata.version: writing its records, snapshotting and reloading them, and
// upgrading to the latest version.
import { describe, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { formatDirectory } from '../../../src/broker/controller/format.ts'
import type { MetadataImage } from '../../../src/broker/controller/image.ts'
import { DATA, essence, MetadataKit } from './metadata-kit.ts'
import { sampleOf } from '../../support/sample.ts'

const NEWEST = 33
const LEVELS = Array.from({ length: NEWEST - 7 + 1 }, (_, i) => 7 + i)
const SNAPSHOT_AFTER_EVERY_RECORD = { snapshotBytes: 1 }

function formatted(metadataVersion: number): MetadataKit {
  const kit = new MetadataKit()
  formatDirectory({
    fs: kit.fs,
    clock: kit.clock,
    random: seededRandom(0),
    directory: DATA,
    clusterId: 'h6ZTxe3CTrOoC1XFEtmUCw',
    nodeId: 1,
    features: new Map([['metadata.version', metadataVersion]]),
  })
  return kit
}

function live(kit: MetadataKit, topic: string): void {
  expect(kit.createTopic(topic, 2)).toBe(0)
  const growth = { name: topic, count: 3, assignments: null }
  const grown = { topics: [growth], timeoutMs: 1000, validateOnly: false }
  expect(kit.call('createPartitions', grown).results[0]!.errorCode).toBe(0)
}

function directoriesOf(image: MetadataImage, topic: string): number[] {
  return image.topicsByName.get(topic)!.partitions.map(({ directories }) => directories.length)
}

describe.each(sampleOf(LEVELS, 2))('at metadata.version %i', (level) => {
  test('created and expanded topics survive a clean shutdown and a kill -9', () => {
    const kit = formatted(level)
    const first = kit.start(SNAPSHOT_AFTER_EVERY_RECORD)
    live(kit, 'orders')
    expect(first.image().features.get('metadata.version')).toBe(level)
    const before = essence(first.image())
    expect(first.close()).toBeUndefined()
    const second = kit.start(SNAPSHOT_AFTER_EVERY_RECORD)
    expect(essence(second.image())).toEqual(before)
    live(kit, 'letters')
    const more = essence(second.image())
    kit.crash()
    const third = kit.start()
    expect(essence(third.image())).toEqual(more)
    expect(third.image().features.get('metadata.version')).toBe(level)
    expect(kit.failures).toEqual([])
  })

  test('partitions record their log directories from level 17 on', () => {
    const kit = formatted(level)
    kit.start()
    live(kit, 'orders')
    const expected = level < 17 ? [0, 0, 0] : [1, 1, 1]
    expect(directoriesOf(kit.metadata.image(), 'orders')).toEqual(expected)
  })

  test('upgrades to the latest version and keeps existing metadata', () => {
    const kit = formatted(level)
    const first = kit.start(SNAPSHOT_AFTER_EVERY_RECORD)
    live(kit, 'orders')
    const update = {
      feature: 'metadata.version',
      maxVersionLevel: NEWEST,
      allowDowngrade: false,
      upgradeType: 1,
    }
    const request = { timeoutMs: 1000, featureUpdates: [update], validateOnly: false }
    const { epoch } = first.image().brokers.get(1)!
    expect(kit.call('updateFeatures', request).errorCode).toBe(0)
    live(kit, 'letters')
    const directories = [kit.identity!.directoryId]
    expect(first.image().brokers.get(1)).toMatchObject({ epoch, directories, fenced: false })
    expect(first.close()).toBeUndefined()
    const second = kit.start(SNAPSHOT_AFTER_EVERY_RECORD)
    live(kit, 'parcels')
    expect(directoriesOf(second.image(), 'parcels')).toEqual([1, 1, 1])
    const before = essence(second.image())
    kit.crash()
    expect(essence(kit.start().image())).toEqual(before)
    expect(kit.failures).toEqual([])
  })
})
