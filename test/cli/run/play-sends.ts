// Plays the round 'failed-send' for a scripted test suite, with a real broker for each execution.
import { chaosPlan } from '../../../src/cli/run/chaos/chaos-options.ts'
import { ChaosRounds } from '../../../src/cli/run/chaos/chaos-rounds.ts'
import { resultsText } from '../../../src/cli/run/chaos/results-text.ts'
import { runDeclaration } from '../../../src/cli/run/command.ts'
import { parseArguments } from '../../../src/cli/shared/arguments.ts'
import { withStandingHazards } from '../../../src/testing/hazards/run/standing-hazards.ts'
import { startKafka, type TestKafka } from '../../../src/testing/index.ts'
import { NO_TESTS } from '../../../src/testing/runners/test-run.ts'
import { observationsOf, standingHazardsOf } from '../../../src/testing/setup/enclosing-round.ts'
import { closeAll } from '../../testing/hazards/clients.ts'
import { fakeContext } from '../fake-context.ts'

/** `execution` is 0 in the calm round. */
export type Suite = (kafka: TestKafka, execution: number) => Promise<unknown>

export async function play(suite: Suite, flags = '--chaos-only failed-send') {
  let [results, executions] = [[], 0]
  const rounds = new ChaosRounds(fakeContext(), {
    plan: chaosPlan(parseArguments({ ...runDeclaration, operands: [] }, flags.split(' ')).options),
    repeatCommand: () => 'samsa run',
    progressed: (all) => (results = [...all]),
    async attempt(setup) {
      const hazards = standingHazardsOf(setup)
      const kafka = await startKafka(
        withStandingHazards(
          { topics: { orders: 1, bills: 1, audit: 1, news: 1, parcels: 2 } },
          hazards,
        ),
      )
      try {
        if (setup.rules[0]?.kind !== 'redeliver') await suite(kafka, executions)
      } finally {
        await closeAll()
        await kafka.stop()
      }
      executions++
      const ending = { exitCode: 0, durationMs: 1, isUnused: false, tests: NO_TESTS }
      return { ...ending, ...structuredClone(observationsOf(hazards, [])) }
    },
  })
  const summary = await rounds.run()
  const text = resultsText(results, { ...summary, program: 'samsa', warnings: [] })
  const verdicts = results.at(-1).brokerVerdicts.map(({ verdict, topic }) => `${verdict} ${topic}`)
  return { text, results, executions, verdicts: verdicts.join(', ') }
}
