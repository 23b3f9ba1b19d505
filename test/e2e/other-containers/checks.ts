// The checks of main.ts. After each one, the engine must have exactly the objects that it had
// before, which include a running bystander with the labels of a Compose project's Kafka.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import type { RunReport } from '../../../src/cli/run/report-file.ts'
import { logTail, type Program, runProgram, startProgram } from '../../support/program.ts'
import { until } from '../../support/until.ts'
import { type EngineName, privateEngine } from '../container-engine/beside-engine.ts'
import {
  goSuite,
  javaSuite,
  nodeSuite,
  pythonSuite,
  SAMSA,
  type Suite,
} from '../testcontainers/suites.ts'

export interface Installed extends Omit<Suite, 'install'> {
  readonly name: string
  readonly cwd: string
}

interface Check {
  suite(): Suite
  readonly options?: readonly string[]
  readonly environment?: Readonly<Record<string, string>>
  readonly onlyOn?: EngineName
  /** Whether the cleanup may finish after Samsa has exited. */
  readonly cleansUpLater?: boolean
  verify(samsa: Program, cwd: string): Promise<void>
}

const TIMEOUT_MS = 600_000
const source = (folder: string) => path.join(import.meta.dirname, folder)
const node =
  (...words: string[]) =>
  () =>
    nodeSuite(words, source('node'))

export const CHECKS: Readonly<Record<string, Check>> = {
  node: {
    suite: node('--test', '--test-reporter=tap', 'containers.test.mjs'),
    verify: passed(/^# pass 7$/m),
  },
  python: { suite: () => pythonSuite(source('python')), verify: passed(/^1 passed/m) },
  go: { suite: () => goSuite(source('go')), verify: passed(/PASS: TestKafkaBesideRedis/) },
  java: {
    suite: () => javaSuite('v2', source('java')),
    verify: passed(/Tests run: 1, Failures: 0, Errors: 0, Skipped: 0$/m),
  },
  chaos: {
    suite: node('--test', 'ledger.test.mjs'),
    options: ['--chaos-only', 'redeliver', '--report', 'report.json', '--trace', 'traces'],
    verify: async (samsa, cwd) => {
      assert.equal(await samsa.ended, 1)
      const report: RunReport = JSON.parse(readFileSync(path.join(cwd, 'report.json'), 'utf8'))
      assert.deepEqual(
        report.rounds.map(({ outcome }) => outcome),
        ['passed', 'failed'],
      )
      await samsa.line(/the table has 2 rows/, TIMEOUT_MS)
      await samsa.line(/traces\/\S+\.html/, TIMEOUT_MS)
    },
  },
  exit: { suite: node('abandon.mjs', 'exit'), verify: abandoned() },
  'ctrl-c': {
    suite: node('abandon.mjs'),
    verify: abandoned((pid) => process.kill(-pid, 'SIGINT')),
  },
  kill: {
    suite: node('abandon.mjs'),
    cleansUpLater: true,
    verify: abandoned((pid) => process.kill(-pid, 'SIGKILL')),
  },
  'docker-run': { suite: node('docker-run.mjs'), onlyOn: 'docker', verify: abandoned() },
  'host-override': {
    suite: node('host-override.mjs'),
    environment: { TESTCONTAINERS_HOST_OVERRIDE: '127.0.0.2' },
    verify: abandoned(),
  },
  'no-relay': {
    suite: node('abandon.mjs', 'exit'),
    options: ['--relay-image', 'redis:7'],
    verify: async (samsa) => {
      await samsa.line(/needs an image with Node\.js/, TIMEOUT_MS)
      assert.equal(await samsa.ended, 1)
    },
  },
}

export async function runChecks(suites: readonly Installed[]): Promise<void> {
  const labels = '--label org.testcontainers=true --label com.docker.compose.project=shop'
  engine(`network create ${labels} bystanders`)
  engine('volume create bystander')
  engine('tag redis:7 docker.io/apache/kafka:3.9.1')
  engine(`run --detach --name bystander ${labels} apache/kafka:3.9.1`)
  for (const suite of suites) {
    const logFile = `${suite.cwd}.log`
    try {
      await runCheck(suite, logFile)
      console.log(`ok      ${suite.name} on ${privateEngine()}`)
    } catch (error) {
      console.log(
        `${logTail(logFile, 120)}\nFAILED  ${suite.name} on ${privateEngine()}: ${String(error).slice(0, 800)}`,
      )
      process.exitCode = 1
    }
  }
}

async function runCheck({ name, cwd, command, variables }: Installed, logFile: string) {
  const { options = [], environment, cleansUpLater, verify } = CHECKS[name]
  const before = inventory()
  assert.match(before, /bystander Up/)
  const words = [
    SAMSA,
    'run',
    '--testcontainers',
    '--other-containers',
    ...options,
    '--',
    ...command,
  ]
  // Samsa leads a process group, as it does in a terminal.
  const env = { ...process.env, ...variables, ...environment }
  const samsa = startProgram('setsid', [process.execPath, ...words], { cwd, env, logFile })
  const timeout = setTimeout(() => void samsa.stop(), TIMEOUT_MS)
  try {
    await verify(samsa, cwd)
  } finally {
    clearTimeout(timeout)
    await samsa.stop()
  }
  if (cleansUpLater) await until('the watchdog to exit', TIMEOUT_MS, () => !hasWatchdog(), 500)
  if (command.includes('abandon.mjs')) {
    assert.match(inventory(), /reusable Up/)
    engine('kill reusable')
    engine('rm --force reusable')
  }
  assert.equal(inventory(), before)
  assert.ok(!hasWatchdog(), 'The watchdog is still running')
}

/** Expects the runner's own summary, so that a suite that runs no test fails. */
function passed(summary: RegExp): Check['verify'] {
  return async (samsa) => {
    for (const line of [summary, /Replaced \S+ with a Samsa/, /Passed redis:7/]) {
      await samsa.line(line, TIMEOUT_MS)
    }
    assert.equal(await samsa.ended, 0)
    assert.doesNotMatch(readFileSync(samsa.logFile, 'utf8'), /samsa: (Cannot|The relay|A request)/)
  }
}

function abandoned(interrupt?: (pid: number) => void): Check['verify'] {
  return async (samsa) => {
    await samsa.line(/^all started$/m, TIMEOUT_MS)
    if (interrupt === undefined) return assert.equal(await samsa.ended, 0)
    assert.match(inventory(), /samsa-relay-\w+ Up/)
    assert.ok(hasWatchdog())
    interrupt(samsa.pid)
    await samsa.ended
  }
}

function inventory(): string {
  const containers = engine('ps --all --format {{.ID}},{{.Names}},{{.Status}}')
  const others = engine('network ls --quiet') + engine('volume ls --quiet')
  return (containers.replaceAll(/ .*/g, '').replaceAll(',', ' ') + others)
    .split('\n')
    .toSorted()
    .join('\n')
}

function hasWatchdog(): boolean {
  return runProgram('ps', ['-eww', '-o', 'args']).includes('watchdogMain')
}

function engine(words: string): string {
  return runProgram(privateEngine(), words.split(' '))
}
