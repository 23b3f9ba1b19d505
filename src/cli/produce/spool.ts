// Holds the encoded records of a file from its check until they are sent, so that it is parsed only
// once. They are kept as record batches without a partition, because the topic may not exist yet.
import { assert } from '../../../base/assert.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { BatchView, RECORD_BATCH_OVERHEAD } from '../../../protocol/records/batch.ts'
import { BatchBuilder, maxSizeOf } from '../../../protocol/records/builder.ts'
import { decodeHeaders, type RecordHeader, slicerOf } from '../../../protocol/records/decode.ts'
import { RecordCursor } from '../../../protocol/records/record.ts'
import type { FileHandle } from '../../../storage/fs/fs.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { join } from '../../../storage/fs/path.ts'
import type { ProducerRecord } from '../../client/index.ts'
import type { CommandContext } from '../shared/context.ts'
import type { InputRecord } from './sender.ts'

/** Further batches go to a temporary file. */
export const MAX_SPOOL_MEMORY_BYTES = 32 * 1024 * 1024
/** The sender waits for a round trip after each batch. */
const BATCH_BYTES = 1024 * 1024
const BATCH_RECORDS = 16_384
/** Each record has a line, a partition and its marks. */
const NUMBERS_PER_RECORD = 3
const NO_HEADERS: readonly RecordHeader[] = []

/** Completes a record that was added with marks other than 0. */
export type Finish = (record: ProducerRecord, marks: number) => InputRecord['record']

/** A batch, followed by its numbers. */
interface Chunk {
  readonly count: number
  readonly batchBytes: number
  /** The bytes, or their position in the file. */
  readonly place: Buffer | number
}

export class Spool {
  readonly #context: CommandContext
  readonly #maxMemoryBytes: number
  readonly #chunks: Chunk[] = []
  readonly #numbers = new Int32Array(BATCH_RECORDS * NUMBERS_PER_RECORD)
  #builder: BatchBuilder | undefined
  #memoryBytes = 0
  #fileBytes = 0
  #file: { readonly handle: FileHandle; readonly remove: () => void } | undefined

  constructor(context: CommandContext, maxMemoryBytes = MAX_SPOOL_MEMORY_BYTES) {
    this.#context = context
    this.#maxMemoryBytes = maxMemoryBytes
  }

  /** Copies a record. Throws StartFailure if the temporary file cannot be written. */
  add(line: number, record: ProducerRecord, marks: number): void {
    const last = this.#builder
    if (last && (last.count === BATCH_RECORDS || last.size + maxSizeOf(record) > BATCH_BYTES))
      this.#endBatch()
    const builder = (this.#builder ??= new BatchBuilder(BATCH_BYTES))
    const at = builder.count * NUMBERS_PER_RECORD
    this.#numbers[at] = line
    this.#numbers[at + 1] = record.partition ?? -1
    this.#numbers[at + 2] = marks
    builder.append(record)
  }

  /** Yields the records batch by batch. Call it after the last `add`, as often as needed. */
  *batches(finish: Finish): Generator<Iterable<InputRecord>> {
    this.#endBatch()
    for (const chunk of this.#chunks) yield recordsOf(this.#bytesOf(chunk), chunk, finish)
  }

  [Symbol.dispose](): void {
    this.#file?.handle.close()
    this.#file?.remove()
  }

  #endBatch(): void {
    const builder = this.#builder
    if (builder === undefined) return
    this.#builder = undefined
    const { count, size: batchBytes } = builder
    const numbers = new Uint8Array(this.#numbers.buffer, 0, numberBytes(count))
    const parts = [builder.build({}), numbers]
    const size = batchBytes + numbers.length
    const isHeld = this.#memoryBytes + size <= this.#maxMemoryBytes
    if (isHeld) this.#memoryBytes += size
    this.#chunks.push({
      count,
      batchBytes,
      place: isHeld ? Buffer.concat(parts) : this.#spill(parts),
    })
  }

  /** Returns the position in the file. */
  #spill(parts: readonly Uint8Array[]): number {
    const position = this.#fileBytes
    try {
      this.#file ??= temporaryFile(this.#context)
      for (const part of parts) {
        this.#file.handle.write(part, 0, part.length, this.#fileBytes)
        this.#fileBytes += part.length
      }
      return position
    } catch (error) {
      if (codeOf(error) === '') throw error
      throw new StartFailure(
        `Cannot keep the checked records in the temporary folder: ${codeOf(error)}. Set TMPDIR, ` +
          'or TEMP on Windows, to a folder with more space, or pipe the file into the command.',
        EXIT_FAILURE,
        error,
      )
    }
  }

  #bytesOf({ count, batchBytes, place }: Chunk): Buffer {
    if (typeof place !== 'number') return place
    const bytes = Buffer.allocUnsafe(batchBytes + numberBytes(count))
    for (let at = 0; at < bytes.length;) {
      const length = this.#file!.handle.read(bytes, at, bytes.length - at, place + at)
      if (length === 0) throw new StartFailure('The temporary file of the records was truncated.')
      at += length
    }
    return bytes
  }
}

function numberBytes(count: number): number {
  return count * NUMBERS_PER_RECORD * Int32Array.BYTES_PER_ELEMENT
}

function* recordsOf(bytes: Buffer, { count, batchBytes }: Chunk, finish: Finish) {
  // The copy aligns the numbers.
  const numbers = new Int32Array(new Uint8Array(bytes.subarray(batchBytes)).buffer)
  const { baseTimestamp } = new BatchView(bytes)
  const slice = slicerOf(bytes)
  const cursor = new RecordCursor().at(bytes, RECORD_BATCH_OVERHEAD, batchBytes, count)
  for (let at = 0; cursor.next(); at += NUMBERS_PER_RECORD) {
    const partition = numbers[at + 1]!
    const marks = numbers[at + 2]!
    const record: ProducerRecord = {
      timestamp: baseTimestamp + cursor.timestampDelta,
      key: slice(cursor.keyStart, cursor.keyLength),
      value: slice(cursor.valueStart, cursor.valueLength),
      headers: cursor.headerCount === 0 ? NO_HEADERS : decodeHeaders(cursor),
      partition: partition < 0 ? null : partition,
    }
    yield { line: numbers[at]!, record: marks === 0 ? record : finish(record, marks) }
  }
  assert(cursor.fault === undefined, 'The spool can read the batches that it has built')
}

/** The file has no name after this call, so not even a killed process leaves it behind. */
function temporaryFile({ fs, machine }: CommandContext) {
  const folder = machine.temporary()
  const remove = (): void => {
    try {
      folder.remove()
    } catch (error) {
      // Older Windows keeps the folder while its file is open.
      if (codeOf(error) === '') throw error
    }
  }
  try {
    return { handle: fs.open(join(folder.path, 'records'), 'create-exclusive'), remove }
  } finally {
    remove()
  }
}
