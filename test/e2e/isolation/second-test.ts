// Generates and runs test B, which sends a few records and expects exactly their outputs.
import { isDeepStrictEqual } from 'node:util'
import type { TestKafka } from '../../../src/testing/index.ts'
import { sleep } from '../../support/until.ts'
import { drawFor } from './draw.ts'
import type { Scenario } from './scenarios.ts'

export type SecondTest = ReturnType<typeof generateSecondTest>

/** The average time that a run may spend on waiting for auto commits. */
const COMMIT_BUDGET_MS = 750

export function generateSecondTest(
  scenario: Scenario,
  seed: number,
  maxHandlerMs: number,
  name = 'b',
) {
  const draw = drawFor(name, seed, maxHandlerMs)
  return {
    // A skipped record of the seed counts as lag until the group commits in its partition.
    records:
      scenario.variant === 'seeded'
        ? [0, 1].flatMap((partition) => draw.orders(draw.between(1, 2), partition))
        : draw.orders(draw.between(1, 3)),
    waitsForNoLag: scenario.commits && draw.chance(COMMIT_BUDGET_MS / scenario.commitIntervalMs),
    /** The time for a duplicate or a leaked record to appear after the expected outputs. */
    lingerMs: maxHandlerMs + 20,
  }
}

/** Produces the records and waits for their outputs. Rejects if a wait is early or times out. */
export async function produceAndWait(
  kafka: TestKafka,
  scenario: Scenario,
  { records, waitsForNoLag }: SecondTest,
  timeoutMs: number,
): Promise<void> {
  await kafka.produce(scenario.input, ...records)
  let expected = records.map(({ value }) => value)
  for (const { group, output } of scenario.services) {
    expected = expected.flatMap(outputsOf)
    const missingIn = (found: readonly { value: string | null }[]) =>
      expected.filter((value) => !found.some((record) => record.value === value))
    if (waitsForNoLag) {
      await kafka.waitForNoLag(group, { timeoutMs: timeoutMs + scenario.commitIntervalMs })
      const missing = missingIn(await kafka.records(output))
      if (missing.length > (scenario.commitsAhead ? 2 : 0)) {
        throw new Error(`waitForNoLag('${group}') returned without ${missing.join(' ')}`)
      }
    }
    await kafka.waitFor(output, (_, soFar) => missingIn(soFar).length === 0, { timeoutMs })
  }
}

/** Returns the differences between the application's topics and the test's own records. */
export async function compareRecords(kafka: TestKafka, scenario: Scenario, test: SecondTest) {
  await sleep(test.lingerMs)
  const seeded = scenario.variant === 'seeded' ? ['seed:0:0'] : []
  const sent = [0, 1].map((index) =>
    test.records.filter(({ partition }) => partition === index).map(({ value }) => value),
  )
  const stored = await kafka.records(scenario.input)
  const differences = compare(
    `records of ${scenario.input}`,
    stored.map(({ partition, offset, value }) => `${partition}@${offset} ${value}`),
    sent.flatMap((values, partition) =>
      [...seeded, ...values].map((value, offset) => `${partition}@${offset} ${value}`),
    ),
  )
  let expected = sent.flat()
  for (const { output } of scenario.services) {
    expected = expected.flatMap(outputsOf)
    const found = await kafka.records(output)
    // The order is defined only among the outputs of one input partition.
    const values = found.map(({ value }) => value).sort((a, b) => sourceOf(a) - sourceOf(b))
    // A commit marker follows the two outputs of each transaction.
    const markersBefore = (index: number) => (scenario.mode === 'transactional' ? index >> 1 : 0)
    differences.push(
      ...compare(`values of ${output}`, values, expected),
      ...compare(
        `offsets of ${output}`,
        found.map(({ offset }) => offset),
        found.map((_, index) => index + markersBefore(index)),
      ),
    )
  }
  return differences
}

export function compare(name: string, actual: unknown, alone: unknown): string[] {
  if (isDeepStrictEqual(actual, alone)) return []
  return [`${name}: ${JSON.stringify(actual)}, but alone ${JSON.stringify(alone)}`]
}

function outputsOf(value: string): string[] {
  return [`1/${value}`, `2/${value}`]
}

function sourceOf(value: string): number {
  return value.includes('-p1:') ? 1 : 0
}
