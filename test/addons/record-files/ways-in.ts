// Reads a file as a seed, with `samsa produce` and with the console's import, and returns the three
// results in a comparable form.
import { recordsIn } from '../../../src/addons/console/page/produce/import-upload.ts'
import { toOutgoingRecord } from '../../../src/addons/console/produce.ts'
import type { RecordForm } from '../../../src/addons/record-files/form.ts'
import { DeferredStop } from '../../../src/cli/produce/deferred-stop.ts'
import { openEncoders } from '../../../src/cli/produce/encoders.ts'
import { fileRecords } from '../../../src/cli/produce/file-input.ts'
import { fakeContext } from '../../cli/fake-context.ts'
import type { ConsoleHarness } from '../console/console-harness.ts'
import { load } from '../seed/harness.ts'

export async function readEveryWay(
  harness: ConsoleHarness,
  bytes: Buffer,
  form: RecordForm,
  chunkBytes: number,
) {
  const seed = await resultOf(async (records, notices) => {
    const manifest = { topics: { t: { partitions: 9, records: { file: 'data', ...form } } } }
    const { topics } = await load(
      { 'seed.yaml': JSON.stringify(manifest), data: bytes },
      {},
      notices,
    )
    for (const record of topics[0].data?.records ?? []) records.push(record)
  })
  const produce = await resultOf(async (records, notices) => {
    const context = fakeContext({
      async *input() {
        for (let at = 0; at < bytes.length; at += chunkBytes)
          yield bytes.subarray(at, at + chunkBytes)
      },
      error: (message) => notices.push(message),
    })
    const declared = { format: 'records', ...form } as const
    const options = {
      encoders: await openEncoders(context, {
        topic: 't',
        options: {},
        impliedRegistry: undefined,
      }),
      // These files name no source.
      copy: undefined,
      lookUpSizeLimit: async () => Infinity,
      stop: new DeferredStop(context),
    }
    for await (const batch of fileRecords(context, declared, options)) {
      for (const { line, record } of batch) {
        if (record instanceof Error) throw new Error(`Line ${line}: ${record.message}`)
        records.push(
          record.timestamp === context.clock.now() ? { ...record, timestamp: 0 } : record,
        )
      }
    }
  })
  const page = await resultOf(async (records, notices) => {
    const source = {
      ...harness.importSource(new File([Buffer.from(bytes)], 'data'), form),
      chunkBytes,
    }
    for await (const { draft } of recordsIn(source, (notice) => notices.push(notice)))
      records.push(toOutgoingRecord(draft))
  })
  return { seed, produce, page }
}

async function resultOf(read: (records: object[], notices: string[]) => Promise<void>) {
  const [records, notices] = [[], []]
  try {
    await read(records, notices)
  } catch (error) {
    return { error: normalized(error.message) }
  }
  const text = (bytes) => bytes && Buffer.from(bytes).toString()
  return {
    // Only the console names the columns in a notice.
    notices: notices.filter((notice) => !notice.startsWith('Columns: ')).map(normalized),
    records: records.map(({ key, value, headers = [], partition = null, timestamp = 0 }) => {
      const pairs = headers.map((header) => [header.key, text(header.value)])
      return { key: text(key), value: text(value), headers: pairs, partition, timestamp }
    }),
  }
}

/** Each way in has its own syntax for the place of a message, and for suggested options. */
function normalized(message: string): string {
  return message
    .replace(
      /^(?:\S+data:|samsa: line |Cannot read the input from line )(\d+)(?::| on\.)/,
      'Line $1:',
    )
    .replace(/^(\S+data:|Cannot read the input\.) /, '')
    .replace(/\sIf this describes.*/s, '')
    .trim()
}
