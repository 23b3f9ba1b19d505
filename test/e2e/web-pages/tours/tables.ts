// Reads a table by its column headings, so that a value under the wrong heading fails a tour.
import assert from 'node:assert/strict'
import type { Locator } from 'playwright-core'
import { poll } from '../../../support/until.ts'
import { WAIT_MS } from './audit.ts'

type Row = Record<string, string>
type ExpectedRow = Readonly<Record<string, string | RegExp>>

/** Returns the rows of a `<table>` or of an element with that role, keyed by column heading. */
export function readTable(table: Locator): Promise<Row[]> {
  return table.evaluate((element) => globalThis['audit'].rowsOf(element))
}

/** Waits until the table has a row with each of these sets of cells. It may have other rows too. */
export async function showsRows(table: Locator, ...expected: ExpectedRow[]): Promise<void> {
  const missingFrom = (rows: Row[]) =>
    expected.filter((cells) => !rows.some((row) => matches(row, cells)))
  const rows = await poll(
    WAIT_MS,
    () => readTable(table),
    (read) => missingFrom(read).length === 0,
  )
  assert.deepEqual(missingFrom(rows), [], `A row is missing from ${JSON.stringify(rows, null, 1)}`)
}

function matches(row: Row, cells: ExpectedRow): boolean {
  return Object.entries(cells).every(([heading, expected]) => {
    const text = row[heading]
    return typeof expected === 'string'
      ? text === expected
      : text !== undefined && expected.test(text)
  })
}
