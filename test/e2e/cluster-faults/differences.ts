// Compares two observations, and accepts the differences that docs/reference/differences.md lists.
import type { Observation } from './probes.ts'

export interface Difference {
  readonly probe: string
  readonly apache: string
  readonly samsa: string
}

export interface ListedDifference extends Difference {
  readonly scripts: readonly string[]
}

const HEAD = '| Scripts | Probe | Apache Kafka | Samsa | Reason |'

export function listedIn(page: string): ListedDifference[] {
  const table = page.split('\n\n').find((paragraph) => paragraph.startsWith(HEAD))
  if (table === undefined) throw new Error(`Expected a table that starts with ${HEAD}`)
  return table
    .trim()
    .split('\n')
    .slice(2)
    .map((row) => {
      const [, scripts, probe, apache, samsa, reason] = row.replaceAll('`', '').split(/ *\| */)
      if (!scripts || !probe || !apache || !samsa || !reason)
        throw new Error(`Expected five cells: ${row}`)
      return { scripts: scripts.split(', '), probe, apache, samsa }
    })
}

export function differencesOf(apache: Observation, samsa: Observation): Difference[] {
  return Object.keys({ ...apache, ...samsa })
    .filter((probe) => apache[probe] !== samsa[probe])
    .sort()
    .map((probe) => ({
      probe,
      apache: apache[probe] ?? 'not sent',
      samsa: samsa[probe] ?? 'not sent',
    }))
}

/** A row covers one pair of results, at any node and partition. */
export function covers(row: Difference, { probe, apache, samsa }: Difference): boolean {
  return row.probe === probe.split(':')[0] && row.apache === apache && row.samsa === samsa
}
