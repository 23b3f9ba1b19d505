// Runs suites that use the real Testcontainers libraries under the built `samsa run
// --testcontainers`, each isolated from any Docker engine by isolate.sh.
// Usage: npx tsx test/e2e/testcontainers/main.ts [CHECK...], with the names in CHECKS
import assert from 'node:assert/strict'
import {
  type Finished,
  goSuite,
  javaSuite,
  nodeSuite,
  pythonSuite,
  quarkusSuite,
  requireIsolation,
  runIsolated,
  type Suite,
} from './suites.ts'

interface Check {
  suite(): Suite
  readonly options?: readonly string[]
  verify(finished: Finished): void
}

const REDPANDA_NOTICE = 'with Samsa, which behaves as Apache Kafka does, not as Redpanda.'

const CHECKS: Readonly<Record<string, Check>> = {
  node: {
    suite: () => nodeSuite(['--test', '--test-reporter=tap', 'containers.test.mjs']),
    verify: passed(/^# pass 6$/m, 'cp-kafka:7.9.0 with a Samsa broker, like Apache Kafka 3.9.'),
  },
  python: {
    suite: pythonSuite,
    verify: passed(/^4 passed/m, 'cp-kafka:7.6.0 with a Samsa broker, like Apache Kafka 3.6.'),
  },
  go: {
    suite: goSuite,
    verify: passed(
      /PASS: TestProduces[^]*PASS: TestServesRedpanda[^]*PASS: TestRejects/,
      'The image is older, but 3.6',
    ),
  },
  'java-1': {
    suite: () => javaSuite('v1'),
    verify: passed(
      /Tests run: 10, Failures: 0, Errors: 0, Skipped: 0$/m,
      "Samsa's schema registry",
    ),
  },
  'java-2': {
    suite: () => javaSuite('v2'),
    verify: passed(/Tests run: 11, Failures: 0, Errors: 0, Skipped: 0$/m, 'like Apache Kafka 4.0.'),
  },
  quarkus: {
    suite: quarkusSuite,
    verify: ({ exitCode, output, notices }) => {
      assert.equal(exitCode, 0)
      assert.match(output, /Tests run: 1, Failures: 0, Errors: 0, Skipped: 0$/m)
      assert.ok(notices.includes(REDPANDA_NOTICE))
      assert.doesNotMatch(notices, /Ignored|Nothing listens/)
    },
  },
  chaos: {
    suite: () => nodeSuite(['--test', 'ledger.test.mjs']),
    options: ['--chaos-only', 'redeliver'],
    verify: ({ exitCode, report, notices }) => {
      assert.equal(exitCode, 1)
      assert.deepEqual(
        report?.rounds.map(({ outcome }) => outcome),
        ['passed', 'failed'],
      )
      assert.match(report.rounds[1].failedTests?.[0].name ?? '', /books each payment once/)
      assert.match(notices, /books each payment once/)
    },
  },
}

const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(CHECKS)
const unknown = names.find((name) => !Object.hasOwn(CHECKS, name))
if (unknown !== undefined) {
  throw new Error(`Unknown check '${unknown}': expected ${Object.keys(CHECKS).join(', ')}.`)
}
requireIsolation()
process.env['MAVEN_OPTS'] ??= '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC'
for (const name of names) {
  const { suite, options, verify } = CHECKS[name]
  const finished = await runIsolated(suite(), options)
  try {
    verify(finished)
    console.log(`ok      ${name}`)
  } catch (error) {
    console.log(`${finished.output.slice(-8000)}\nFAILED  ${name}: ${String(error).slice(0, 500)}`)
    process.exitCode = 1
  }
}

/** Expects the runner's own summary, so that a suite that runs no test fails. */
function passed(summary: RegExp, notice: string): Check['verify'] {
  return ({ exitCode, output, notices }) => {
    assert.equal(exitCode, 0)
    assert.match(output, summary)
    for (const text of [notice, REDPANDA_NOTICE, 'Samsa cannot run the image postgres:16']) {
      assert.ok(notices.includes(text), `Samsa did not print: ${text}`)
    }
    assert.doesNotMatch(notices, /No Kafka container reached Samsa|did not use Samsa's broker/)
  }
}
