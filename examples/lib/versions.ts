// Keeps a client from changing a row that someone else has changed since the client read it. The
// client gets a version with the row, and sends it back in the If-Match header.
import { hash } from 'node:crypto'
import { HttpError } from './json-api.ts'

/** The version is a hash of the row, so it also covers a record that bypasses the API. */
export function withVersion<Row extends object>(row: Row): Row & { version: string } {
  return { ...row, version: hash('sha256', JSON.stringify(row)).slice(0, 16) }
}

/** Responds with 412 if the header names another version. Without it, any version is accepted. */
export function requireVersion(name: string, row: object, ifMatch = '*'): void {
  if (ifMatch === '*' || ifMatch.includes(withVersion(row).version)) return
  throw new HttpError(412, `${name} was changed elsewhere, so your change was not saved`)
}
