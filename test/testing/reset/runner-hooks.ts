// Calls a fixture as a test runner's hooks do, so that one test can play a whole suite. Whatever
// precedes the first `run` is the set-up.
import { fixtureOf } from '../../../src/testing/fixture/fixture.ts'
import type { Runner } from '../../../src/testing/reset/runner-terms.ts'
import { application } from './application.ts'

export async function suite(options = {}, runner: Runner = 'jest') {
  const parts = await application({ topics: {}, ...options })
  const fixture = fixtureOf(parts.kafka)
  const scopes = ['file']
  fixture.scopes.enter({ runner, scopes, setUp: 'file' })
  /** Runs a test, and resolves with the guesses that it would get if it had failed. */
  const run = async (body: () => unknown = () => {}, { reset = true } = {}) => {
    await (reset ? fixture.reset({ runner, scopes }) : fixture.enter({ runner, scopes }))
    if (!reset) fixture.startTest(runner)
    await body()
    const report = fixture.reports.facts()
    if (reset) await fixture.endTest()
    return guessesIn(report)
  }
  const createTopic = async (topic: string, numPartitions: number, config = {}) => {
    const configEntries = Object.entries(config).map(([name, value]) => ({ name, value }))
    const admin = await parts.connected('admin')
    await admin.createTopics({ topics: [{ topic, numPartitions, configEntries }] })
    await admin.disconnect()
  }
  const send = async (topic: string, value = 'sent') => {
    const producer = await parts.connected('producer')
    await producer.send({ topic, messages: [{ key: value, value }] })
    await producer.disconnect()
  }
  return { ...parts, fixture, run, createTopic, send }
}

export function guessesIn(report: string): string[] {
  return report.split('\n').filter((line) => line.startsWith('Possible cause: '))
}
