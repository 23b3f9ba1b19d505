// Connects the fixture to the hooks of any test runner. The broker starts before the first test of
// a file or describe block, is reset before each test, and stops after the last one. Files that run
// in parallel have separate brokers.
import { checkFields, rejectValue } from './arguments.ts'
import type { TestKafka } from '../kafka.ts'
import { createKafka, OPTION_NAMES, type SeededKafkaOptions } from './start-kafka.ts'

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
 * Works like `useKafka` for other test runners, such as Mocha: `kafkaInHooks({ first: before, each:
 * beforeEach, last: after }, options)`.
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
  hooks.first(() => kafka.start())
  if (reset) hooks.each(() => kafka.reset())
  hooks.last(() => kafka.stop())
  return kafka
}
