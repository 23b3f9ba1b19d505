// Reads the headers of a dead letter from the forms in which the page has a record.
import { failureOf, type Header, obstacleOf, originOf } from '../../../dead-letters/headers.ts'
import type { Content, FullRecord, RecordRow } from '../../contract.ts'

export type DeadLetter = ReturnType<typeof read>

/** A live list renders the same rows many times. */
const deadLettersByRow = new WeakMap<RecordRow, DeadLetter>()

/** The texts may be truncated, and the partition may be missing. */
export function deadLetterInRow(row: RecordRow): DeadLetter {
  let letter = deadLettersByRow.get(row)
  if (letter === undefined) {
    const headers = row.headers.map(({ name, value }) =>
      headerOf(name, value?.isBinary ? null : value),
    )
    deadLettersByRow.set(row, (letter = read(headers, row)))
  }
  return letter
}

export function deadLetterOf(record: FullRecord): DeadLetter {
  return read(
    record.headers.map(([name, content]) => headerOf(name, content)),
    record,
  )
}

/** `origin` is undefined if the record cannot be sent back. */
function read(headers: readonly Header[], { key, value }: RecordRow | FullRecord) {
  const obstacle = obstacleOf(headers, key === null && value === null)
  const origin = obstacle === undefined ? originOf(headers) : undefined
  return { failure: failureOf(headers), origin, obstacle }
}

function headerOf(key: string, content: Content): Header {
  if (content === null) return { key, value: null }
  if ('text' in content) return { key, value: new TextEncoder().encode(content.text) }
  return { key, value: Uint8Array.from(atob(content.base64), (char) => char.charCodeAt(0)) }
}
