// The words with which advice names the hooks and methods of each test runner.

export const RUNNERS = ['jest', 'vitest', 'node:test', 'mocha', 'pytest', 'junit'] as const
export type Runner = (typeof RUNNERS)[number]

export interface RunnerTerms {
  /** The set-up that runs after the reset before each test, as in "Add it in ...". */
  readonly afterReset: string
  /** Completes "To keep them for all tests, ...", for records. */
  readonly keepRecords: string
  /** The same, for schemas. */
  readonly keepSchemas: string
  /** Whether kept state ends with its block. Otherwise a nested block would change later ones. */
  readonly keepsPerScope: boolean
  /** Completes "To keep it, ...", for a topic. */
  readonly keepTopic: string
  /** Completes "If the tests build on each other, ...". */
  readonly skipResets: string
  /** Says why no reset ran before a test, and how to change that. */
  readonly noReset: string
  /** The teardown that also runs after a failed test. */
  readonly teardown: string
}

function inNodeJs(call: string, beforeAll: string): RunnerTerms {
  const save = `call kafka.saveState() at the end of ${beforeAll}`
  return {
    afterReset: `a beforeEach hook below ${call}`,
    keepRecords: save,
    keepSchemas: save,
    keepsPerScope: false,
    keepTopic:
      'call kafka.declareCurrentTopics() after creating it, or move it to the topics option of ' +
      call,
    skipResets: `pass { reset: false } to ${call}`,
    noReset: `${call} has the option reset: false. Remove it, or give each test its own topic`,
    teardown: 'an afterEach hook',
  }
}

const SAVE_IN_PYTEST = 'call save_state() at the end of the fixture that creates them'

const TERMS: Readonly<Record<Runner, RunnerTerms>> = {
  jest: inNodeJs('useKafka()', 'beforeAll'),
  vitest: inNodeJs('useKafka()', 'beforeAll'),
  'node:test': inNodeJs('useKafka()', 'the before hook'),
  mocha: {
    ...inNodeJs('kafkaInHooks()', 'the hook that runs once'),
    skipResets: 'pass { reset: false } as the second argument of kafkaInHooks()',
  },
  pytest: {
    afterReset: 'a function-scoped fixture that has the parameter kafka',
    keepRecords: SAVE_IN_PYTEST,
    keepSchemas: SAVE_IN_PYTEST,
    keepsPerScope: true,
    keepTopic:
      'call declare_current_topics() at the end of the fixture that creates it, or move it to ' +
      'the topics of @pytest.mark.samsa',
    skipResets: 'replace kafka with kafka_session in the parameters of the tests and fixtures',
    noReset:
      'only the kafka fixture resets the broker before each test. Add kafka to the parameters of ' +
      'the test, or of an autouse fixture',
    teardown: "a fixture's teardown",
  },
  junit: {
    afterReset: 'a @BeforeEach method',
    keepRecords: 'set @SamsaKafka(keepStartupRecords = true)',
    keepSchemas: 'call kafka.saveState() at the end of @BeforeAll',
    keepsPerScope: true,
    keepTopic:
      'call kafka.declareCurrentTopics() after creating it, or move it to the topics of ' +
      '@SamsaKafka',
    skipResets: 'set @SamsaKafka(reset = false)',
    noReset: '@SamsaKafka has reset = false. Remove that, or give each test its own topic',
    teardown: 'an @AfterEach method',
  },
}

/** For a program that calls `reset()` itself. The Python package translates the method names. */
const WITHOUT_RUNNER: RunnerTerms = {
  ...inNodeJs('the fixture', 'the set-up'),
  afterReset: 'the set-up that follows each reset',
  keepTopic: 'call kafka.declareCurrentTopics() after creating it',
  skipResets: 'do not call reset()',
}

export function termsOf(runner: Runner | undefined): RunnerTerms {
  return runner === undefined ? WITHOUT_RUNNER : TERMS[runner]
}
