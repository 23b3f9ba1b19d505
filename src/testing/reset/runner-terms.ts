// The words with which advice names the hooks and options of each test runner.

export const RUNNERS = ['jest', 'vitest', 'node:test', 'mocha', 'pytest', 'junit'] as const
export type Runner = (typeof RUNNERS)[number]

export interface RunnerTerms {
  /** The set-up that runs before each test, as in "Start it in ...". */
  readonly beforeEach: string
  /** Completes "If the tests build on each other, ...". */
  readonly skipResets: string
  /** Completes "If every test waits for its last output, ...". */
  readonly skipWait: string
  /** Says why no reset ran before a test, and how to change that. */
  readonly noReset: string
  /** The teardown that also runs after a failed test. */
  readonly teardown: string
}

function inNodeJs(call: string): RunnerTerms {
  return {
    beforeEach: 'a beforeEach hook',
    skipResets: `pass { reset: false } to ${call}`,
    skipWait: 'set the option assumeFinished',
    noReset: `${call} has the option reset: false. Remove it, or give each test its own topic`,
    teardown: 'an afterEach hook',
  }
}

const TERMS: Readonly<Record<Runner, RunnerTerms>> = {
  jest: inNodeJs('useKafka()'),
  vitest: inNodeJs('useKafka()'),
  'node:test': inNodeJs('useKafka()'),
  mocha: {
    ...inNodeJs('kafkaInHooks()'),
    skipResets: 'pass { reset: false } as the second argument of kafkaInHooks()',
  },
  pytest: {
    beforeEach: 'a function-scoped fixture',
    skipResets: 'replace kafka with kafka_session in the parameters of the tests and fixtures',
    skipWait: 'set the option samsa_assume_finished',
    noReset:
      'only the kafka fixture resets the broker before each test. Add kafka to the parameters of ' +
      'the test, or of an autouse fixture',
    teardown: "a fixture's teardown",
  },
  junit: {
    beforeEach: 'a @BeforeEach method',
    skipResets: 'set @SamsaKafka(reset = false)',
    skipWait: 'set @SamsaKafka(assumeFinished = true)',
    noReset: '@SamsaKafka has reset = false. Remove that, or give each test its own topic',
    teardown: 'an @AfterEach method',
  },
}

/** For a program that calls `reset()` itself. */
const WITHOUT_RUNNER: RunnerTerms = {
  ...inNodeJs('the fixture'),
  beforeEach: 'the set-up that follows each reset',
  skipResets: 'do not call reset()',
  skipWait: 'tell the reset that the application has finished',
}

export function termsOf(runner: Runner | undefined): RunnerTerms {
  return runner === undefined ? WITHOUT_RUNNER : TERMS[runner]
}
