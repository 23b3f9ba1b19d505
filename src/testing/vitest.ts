// Public entry of samsa/testing/vitest.
import * as vitest from 'vitest'
import type { TestKafka, UseKafkaOptions } from './index.ts'
import type { BlockStop } from './setup/block-stop.ts'
import {
  afterTest,
  connectHooks,
  failedWith,
  HOOK_TIMEOUT_MS,
  RunningTests,
  stopLateInOlderVitest,
  warnOfConcurrentTests,
} from './setup/fixture.ts'
import type { VitestHooks } from './setup/late-stops.ts'

export type { UseKafkaOptions } from './index.ts'

/**
 * Provides a Kafka broker for the tests of this file or describe block. The broker starts before
 * the first test and, by default, is reset before each one. Use the result only inside tests and
 * hooks.
 *
 * @example
 * ```js
 * import { useKafka } from 'samsa/testing/vitest'
 * import { test } from 'vitest'
 *
 * const kafka = useKafka({ topics: { orders: 3 } })
 *
 * test('publishes the order', async () => {
 *   // Replace the next line with your own code, connected to kafka.bootstrapServers.
 *   await kafka.produce('orders', { key: '7', value: 'paid' })
 *   await kafka.waitFor('orders', ({ key }) => key === '7')
 * })
 * ```
 */
export function useKafka(options: UseKafkaOptions = {}): TestKafka {
  const { afterAll, afterEach, beforeAll, beforeEach } = vitest
  const tests = new RunningTests(() => warnOfConcurrentTests(kafka, options))
  const beforeEachTest = (reset: () => Promise<void>): void =>
    beforeEach(({ task }) => {
      // Vitest sets the duration after the test's last hook.
      const isRunning = () => task.result?.duration === undefined && task.result?.state !== 'skip'
      return tests.start(task, { isRunning }, reset)
    })
  const { kafka, stop, endTest } = connectHooks(
    { first: beforeAll, each: beforeEachTest, last: afterAll },
    options,
    'vitest',
  )
  stopLate(stop)
  const finish = afterTest(kafka, options.trace)
  afterEach(async ({ task }) => {
    const error = task.result?.state === 'fail' ? task.result.errors?.at(-1) : undefined
    const failed = error && failedWith([task.file.name, ...titlesOf(task)].join(' > '), error)
    // The error is a copy, of which Vitest prints the message. A retry's condition may match that.
    const hasCondition = typeof task.retry === 'object' && task.retry.condition !== undefined
    await finish(failed && { ...failed, annotate: (text) => hasCondition || failed.append(text) })
    const hasFailed = (): boolean => task.result?.state === 'fail'
    await endTest(task.result?.state === 'pass', tests.isAlone(task), hasFailed)
  }, HOOK_TIMEOUT_MS)
  return kafka
}

/** Vitest 4.1 added aroundAll, and deprecated this entry. A bundler must not try to resolve it. */
const OLDER_SUITE_API = 'vitest/suite'

interface OlderSuiteApi {
  readonly getHooks?: (suite: unknown) => VitestHooks | undefined
}

function stopLate(stop: BlockStop): void {
  const { aroundAll }: Partial<typeof vitest> = vitest
  if (aroundAll === undefined) {
    vitest.beforeAll(async (suite) => {
      const api: OlderSuiteApi = await import(/* @vite-ignore */ OLDER_SUITE_API).catch(() => ({}))
      stopLateInOlderVitest(stop, api.getHooks?.(suite))
    })
    return
  }
  // oxlint-disable-next-line no-empty-pattern -- Vitest reads fixture names from this parameter.
  aroundAll(async (runSuite, {}, suite) => {
    stop.hasFailedHook = () => hasFailedHook(suite)
    stop.defer()
    await runSuite().finally(() => stop.afterAllHooks())
  }, HOOK_TIMEOUT_MS)
}

/** A suite has errors of its own if one of its hooks has failed. */
function hasFailedHook({ result, tasks }: Readonly<vitest.RunnerTestSuite>): boolean {
  const suites = tasks.filter((task) => task.type === 'suite')
  return (result?.errors?.length ?? 0) > 0 || suites.some(hasFailedHook)
}

interface Task {
  readonly name: string
  readonly suite?: Task | undefined
}

/** Returns the titles of a test and its suites. Older Vitest lists the file as a suite. */
function titlesOf(task: Task | undefined): string[] {
  return task?.name && !('filepath' in task) ? [...titlesOf(task.suite), task.name] : []
}
