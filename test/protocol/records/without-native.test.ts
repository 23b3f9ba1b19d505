import { expect, test, vi } from 'vitest'
import { BatchView } from '../../../protocol/records/batch.ts'
import { Codecs } from '../../../protocol/records/compression/codecs.ts'
import { decodeRecords } from '../../../protocol/records/decode.ts'
import { goldenBatches } from './golden.ts'

const requested = vi.hoisted((): string[] => [])
// As if no optional dependency were installed.
vi.mock('../../../protocol/records/native.ts', async (original) => ({
  ...(await original<typeof import('../../../protocol/records/native.ts')>()),
  optionalModule: (name: string) => void requested.push(name),
}))

const CAP = 16 * 1024 * 1024
const modern = goldenBatches().filter((one) => one.batches[0]!.magic === 2)

test.each(modern)(
  'the portable implementations read Apache Kafka’s batch: $name',
  ({ bytes, batches }) => {
    expect(new BatchView(bytes).verifyCrc()).toBe(true)
    expect(decodeRecords(bytes, new Codecs(), CAP)).toHaveLength(batches[0]!.recordCount)
  },
)

test('tries to load the native CRC module exactly once', () => {
  expect(requested).toEqual(['@node-rs/crc32'])
})
