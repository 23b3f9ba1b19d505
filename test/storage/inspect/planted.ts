// A valid, cleanly closed log for corruption tests, with methods that modify its files. It has two
// producers, committed and aborted transactions, three leader epochs, and three segments with all
// their files.
import { BatchView, CRC_AT } from '../../../protocol/records/batch.ts'
import { putInt32 } from '../../../protocol/records/int.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import {
  type FileFinding,
  type PartitionOptions,
  verifyLog,
} from '../../../storage/inspect/verify.ts'
import { APACHE_SEGMENT_BYTES, APACHE_TOPIC_ID, appendApacheLog } from '../log/apache-log.ts'
import { LogKit } from '../log/log-kit.ts'

export const DIRECTORY = '/logs/a-0'
/** Names of the three segments' files, without the suffix. */
export const FIRST = '00000000000000000000'
export const SECOND = '00000000000000000122'
export const THIRD = '00000000000000000244'

export class Planted {
  readonly kit: LogKit

  constructor() {
    this.kit = new LogKit({ segmentBytes: APACHE_SEGMENT_BYTES })
    this.kit.open({ directory: DIRECTORY, topicId: APACHE_TOPIC_ID })
    appendApacheLog(this.kit.log)
    const failure = this.kit.log.close()
    if (failure !== undefined) throw failure
  }

  path(name: string): string {
    return join(DIRECTORY, name)
  }

  bytes(name: string): Buffer {
    return readFile(this.kit.memory, this.path(name))!
  }

  write(name: string, bytes: Uint8Array | string): void {
    writeFile(this.kit.memory, this.path(name), Buffer.from(bytes as Uint8Array))
  }

  remove(name: string): void {
    removeFile(this.kit.memory, this.path(name))
  }

  change(name: string, change: (bytes: Buffer) => Buffer | void): void {
    const bytes = this.bytes(name)
    this.write(name, (change(bytes) ?? bytes) as Buffer)
  }

  /** Returns the byte position of each batch in a segment. */
  batches(name: string): number[] {
    const bytes = this.bytes(name)
    const positions: number[] = []
    for (let at = 0; at < bytes.length; at = new BatchView(bytes, at).end) positions.push(at)
    return positions
  }

  /** Modifies the batch at index `number` of a segment and recomputes its checksum. */
  batch(name: string, number: number, change: (batch: BatchView) => void): void {
    const position = this.batches(name).at(number)!
    this.change(name, (bytes) => {
      const batch = new BatchView(bytes, position)
      change(batch)
      putInt32(bytes, position + CRC_AT, batch.computeCrc())
    })
  }

  verify(options: PartitionOptions = { isClean: true }): FileFinding[] {
    return verifyLog(this.kit.memory, DIRECTORY, options)
  }
}
