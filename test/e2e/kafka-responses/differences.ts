// Reads the known and allowed differences from the table in docs/reference/differences.md. A row
// matches mismatches by API, version range, scenario and path. A row that no longer matches any
// fails the run.
import { readFileSync } from 'node:fs'
import path from 'node:path'

/**
 * The only accepted kinds of difference. A different error code, error precedence or range, or a
 * missing field, is never an accepted kind.
 */
const KINDS = ['id', 'time', 'port', 'development default', 'unanswered', 'KAFKA'] as const

export interface Difference {
  readonly api: string
  readonly versions: string
  readonly scenario: RegExp
  readonly path: RegExp
  readonly kind: string
  readonly why: string
  readonly row: string
  used: boolean
}

const HEAD = '| API | Versions | Scenario | Path | Kind | Reason |'

export function readDifferences(
  file = path.resolve('docs', 'reference', 'differences.md'),
): Difference[] {
  return differencesIn(readFileSync(file, 'utf8'))
}

/** Parses the table whose header is HEAD. The other tables on the page are ignored. */
export function differencesIn(page: string): Difference[] {
  const lines = page.split('\n')
  const [head, ...more] = lines.flatMap((line, at) => (line === HEAD ? [at] : []))
  if (head === undefined || more.length > 0) {
    throw new Error(`docs/reference/differences.md: one table has to begin with ${HEAD}`)
  }
  const below = lines.slice(head + 2)
  const end = below.findIndex((line) => !line.startsWith('|'))
  return (end === -1 ? below : below.slice(0, end)).map(parseRow)
}

function parseRow(row: string): Difference {
  const cells = row
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim().replaceAll('`', ''))
  const [api, versions, scenario, at, kind, why] = cells
  if (
    api === undefined ||
    versions === undefined ||
    scenario === undefined ||
    at === undefined ||
    kind === undefined ||
    why === undefined
  ) {
    throw new Error(`docs/reference/differences.md: six cells, please: ${row}`)
  }
  if (!KINDS.some((known) => kind === known || (known === 'KAFKA' && /^KAFKA-\d+$/.test(kind)))) {
    throw new Error(
      `docs/reference/differences.md: "${kind}" is no reason for a difference: ${row}`,
    )
  }
  return { api, versions, scenario: glob(scenario), path: glob(at), kind, why, row, used: false }
}

/** Finds the row that covers a mismatch and marks it as still needed. */
export function listed(
  differences: readonly Difference[],
  seen: { api: string; version: number; scenario: string; path: string },
): Difference | undefined {
  const found = differences.find(
    (row) =>
      (row.api === '*' || row.api === seen.api) &&
      inRange(row.versions, seen.version) &&
      row.scenario.test(seen.scenario) &&
      row.path.test(seen.path),
  )
  if (found !== undefined) found.used = true
  return found
}

function inRange(range: string, version: number): boolean {
  if (range === '*') return true
  if (range.endsWith('+')) return version >= Number.parseInt(range, 10)
  const [low, high] = range.split('-')
  return version >= Number(low) && version <= Number(high ?? low)
}

function glob(pattern: string): RegExp {
  const escaped = pattern.replaceAll(/[.[\]()+?^$\\{}]/g, '\\$&').replaceAll('*', '.*')
  return new RegExp(`^${escaped}$`)
}
