// Connects the fixture to the hooks of any test runner. The broker starts before the first test of
// a file or describe block, is reset before each test, and stops after the last one. Files that run
// in parallel have separate brokers.
import { checkFields, rejectValue } from '../arguments/arguments.ts'
import type { TestKafka } from '../kafka.ts'
import { createKafka, OPTION_NAMES } from './start-kafka.ts'
import type { SeededKafkaOptions } from '../arguments/start-options.ts'
import { failedWith } from '../runners/failed-tests.ts'
import { afterTest } from './after-test.ts'

/** A reset may restart brokers and wait for the application, which outlasts default timeouts. */
export const HOOK_TIMEOUT_MS = 60_000

/** Options of useKafka. */
export interface UseKafkaOptions extends SeededKafkaOptions {
  /** Whether to call `reset()` before each test. Default: true. */
  readonly reset?: boolean
}

/** A test runner's hooks: `first` is beforeAll, `each` is beforeEach and `last` is afterAll. */
export interface Hooks {
  first(run: () => Promise<void>): void
  each(run: () => Promise<void>): void
  last(run: () => Promise<void>): void
}

/**
 * Works like `useKafka` for other test runners, such as Mocha.
 *
 * @example
 * ```js
 * import { after, before, beforeEach, it } from 'mocha'
 * import { kafkaInHooks } from 'samsa/testing'
 *
 * const kafka = kafkaInHooks({ first: before, each: beforeEach, last: after })
 *
 * it('publishes the order', async () => {
 *   // Replace the next line with your own code, connected to kafka.bootstrapServers.
 *   await kafka.produce('orders', { key: '7', value: 'paid' })
 *   await kafka.waitFor('orders', ({ key }) => key === '7')
 * })
 * ```
 */
export function kafkaInHooks(hooks: Hooks, options: UseKafkaOptions = {}): TestKafka {
  checkFields('hooks for kafkaInHooks', hooks, ['first', 'each', 'last'])
  for (const name of ['first', 'each', 'last'] as const) {
    const hook = hooks[name]
    if (typeof hook !== 'function')
      rejectValue(`hook ${name}`, hook, 'a hook function of your test runner')
  }
  checkFields('useKafka options', options, [...OPTION_NAMES, 'reset'])
  const { reset = true, ...rest } = options
  if (typeof reset !== 'boolean') rejectValue('reset option', reset, 'true or false')
  const kafka = createKafka(rest)
  hooks.first(withMochaTimeout(() => kafka.start()))
  // Hooks has no afterEach. However, Mocha passes each test in `this`, and prints its error only at
  // the end of the run, so the next hook can still add to it.
  const finish = afterTest(kafka)
  let previous: MochaTest | undefined
  const finishPrevious = async (): Promise<void> => {
    if (previous) await finish(previous.err && failedWith(previous.title, previous.err))
  }
  hooks.each(
    withMochaTimeout(async (context) => {
      await finishPrevious()
      previous = context?.currentTest
      if (reset) await kafka.reset()
    }),
  )
  hooks.last(withMochaTimeout(() => finishPrevious().finally(() => kafka.stop())))
  return kafka
}

function withMochaTimeout(run: (context?: MochaContext) => Promise<void>): () => Promise<void> {
  return function (this: MochaContext | undefined) {
    // 0 disables the timeout.
    if (typeof this?.timeout === 'function' && this.timeout() > 0)
      this.timeout(Math.max(this.timeout(), HOOK_TIMEOUT_MS))
    return run(this)
  }
}

interface MochaContext {
  readonly currentTest?: MochaTest
  timeout?(ms?: number): number
}

interface MochaTest {
  readonly title: string
  readonly err?: object
}
