// Runs fixed seeds of the generated isolation check (test/e2e/isolation) with kafkajs.
import { expect, onTestFinished } from 'vitest'
import { createKafka } from '../../../src/testing/index.ts'
import { INSTALLERS } from '../../e2e/isolation/clients.ts'
import { generateFirstTest, type Step } from '../../e2e/isolation/first-test.ts'
import { type Scenario, SCENARIOS } from '../../e2e/isolation/scenarios.ts'
import { generateSecondTest } from '../../e2e/isolation/second-test.ts'
import { Suite } from '../../e2e/isolation/suite.ts'
import { sampledTest } from '../../support/full-test.ts'
import { sampleOf } from '../../support/sample.ts'

const HANDLER_MS = 5
const TIMEOUT_MS = 60_000

sampledTest(3).each([
  // MQTT, schemas, a deleted topic, the clock, topic configuration and a Fetch request that hangs.
  ['kafkajs/classic/chain/1', [3, 14, 46]],
  // Moved leaders, the clock, a stopped broker and an open transaction.
  ['kafkajs/classic/bare/3', [17, 2]],
  // A retained MQTT message, the clock, a hazard, and fault rules that have not fired.
  ['kafkajs/transactional/1', [28, 109]],
])('%s gives the same result alone and after the tests of seeds %j', async (name, seeds) => {
  const scenario = SCENARIOS.find((one) => one.name === name)
  const program = INSTALLERS.kafkajs()
  const suite = new Suite({ createKafka, scenario, program, timeoutMs: TIMEOUT_MS })
  onTestFinished(() => suite.stop())
  const alone = await suite.start(generateSecondTest(scenario, 0, HANDLER_MS))
  expect(alone.differences, await suite.report()).toEqual([])
  for (const seed of sampleOf(seeds)) {
    const first = withInputsFinished(scenario, generateFirstTest(scenario, seed, HANDLER_MS))
    const { differences } = await suite.run(first, generateSecondTest(scenario, seed, HANDLER_MS))
    expect(differences, await suite.report()).toEqual([])
  }
})

/**
 * Lets the application finish its records before the other steps. A reset waits for a handler only
 * for a limited time, so the result would otherwise depend on the speed of the machine.
 */
function withInputsFinished({ services }: Scenario, steps: readonly Step[]): Step[] {
  const waits = services.map(({ group }): Step => ({
    text: `wait for no lag of ${group}`,
    run: (kafka) => kafka.waitForNoLag(group, { timeoutMs: TIMEOUT_MS }),
  }))
  return [...steps.filter((one) => one.isInput), ...waits, ...steps.filter((one) => !one.isInput)]
}
