// Tests the order, repetition and outcomes of the rounds of --chaos, with scripted attempts.
import { expect, test } from 'vitest'
import type { VirtualClock } from '../../../base/virtual-clock.ts'
import { parseArguments } from '../../../src/cli/shared/arguments.ts'
import { CHAOS_OPTIONS, chaosPlan } from '../../../src/cli/run/chaos/chaos-options.ts'
import { ChaosRounds } from '../../../src/cli/run/chaos/chaos-rounds.ts'
import { resultsText } from '../../../src/cli/run/chaos/results-text.ts'
import type { RoundResult } from '../../../src/cli/run/chaos/round-result.ts'
import { HazardLog } from '../../../src/testing/hazards/hazard-log.ts'
import { NO_TESTS } from '../../../src/testing/runners/test-run.ts'
import type { TrafficKind } from '../../../src/testing/hazards/run/traffic-summary.ts'
import { fakeContext } from '../fake-context.ts'

interface Step {
  readonly exitCode?: number
  readonly fires?: boolean
  /** Runs while the command does. */
  readonly during?: (running: { fire(): void; clock: VirtualClock; signal(name): void }) => unknown
}

const DECLARATION = { name: 'run', summary: '', operands: [], options: CHAOS_OPTIONS, examples: [] }
const PASS = { fires: true }
const FAIL = { fires: true, exitCode: 1 }
const EVENT = { topic: 'orders', partition: 0, offset: 4, clientId: 'shop', group: 'billing' }

/** Runs a calm round that passes, and then one step for each attempt. */
async function play(
  only: string,
  steps: Step[],
  traffic: TrafficKind[] = ['consume', 'partitions'],
) {
  const context = fakeContext()
  const [left, rules, results] = [[{}, ...steps] as Step[], [], [] as RoundResult[]]
  let stops = 0
  const rounds = new ChaosRounds(context, {
    plan: chaosPlan({
      ...parseArguments(DECLARATION, ['--chaos-only', only]).options,
      strict: false,
    }),
    repeatCommand: (hazard) => `samsa run --chaos-only ${hazard} -- pytest`,
    progressed: (all) => Object.assign(results, all),
    async attempt(setup, supervise) {
      const { exitCode = 0, fires, during } = left.shift()
      for (const rule of setup.rules) rules.push(rule)
      const logs = setup.rules.map(({ kind, ...options }) => new HazardLog(kind, options))
      const fire = () =>
        logs[0].add({ ...EVENT, time: 0, kind: logs[0].kind, outcome: 'redelivered' })
      if (fires) fire()
      const running = { fire, clock: context.clock as VirtualClock, signal: context.signal }
      const code = await supervise(() => ({
        exited: Promise.resolve()
          .then(() => during?.(running))
          .then(() => exitCode),
        fired: () => logs[0].fired,
        stop: () => {
          stops++
        },
      }))
      const hazards = logs.map((log) => log.report())
      return {
        exitCode: code,
        durationMs: 2000,
        hazards,
        traffic,
        findings: [],
        isUnused: false,
        tests: NO_TESTS,
      }
    },
  })
  const options = { ...(await rounds.run()), program: 'samsa', warnings: [] }
  expect(left).toEqual([])
  const output = context.printed.error + resultsText(results, options)
  expect(output.split('\n').filter((line) => line.length > 80)).toEqual([])
  const outcomes = results.slice(1).map(({ outcome }) => outcome)
  return { results, options, outcomes, rules, output, stops, interruption: rounds.interruption }
}

test('runs skew twice, skips a hazard without traffic and explains a failure', async () => {
  const { output, rules } = await play('redeliver,lost-ack,skew', [FAIL, FAIL, PASS, {}])
  expect(rules.map(({ kind, hide }) => hide ?? kind)).toEqual([
    'redeliver',
    'redeliver',
    'even',
    'odd',
  ])
  expect(output).toMatchInlineSnapshot(`
    "samsa: Round 1 of 5: calm (baseline, no simulated delivery problems)
    samsa: Round 2 of 5: redeliver (a consumer gets a record twice)
    samsa: Round redeliver failed. Repeating it to rule out a flaky test.
    samsa: Round 3 of 5: lost-ack (skipped: the calm round had no traffic for it)
    samsa: Round 4 of 5: skew-even (one partition overtakes another)
    samsa: Round 5 of 5: skew-odd (one partition overtakes another)

    samsa: Results
      redeliver   FAILED        2.0 s, fired 1 time, 2 attempts
        Samsa got no results from a test runner, so it judged the whole command.
        To simulate a long pause, a member (client shop) was removed from group
        billing after it received record orders-0@4. The group then received
        orders-0@4 again.
        If the client is the application's and not a test's: Make processing
        idempotent, and discard buffered records when their partition is revoked or
        lost.
        If a group belongs to your tests and not to the application, spare it:
          --spare-group billing  (billing)
        Repeat: samsa run --chaos-only redeliver -- pytest
        Lesson: 4, "Committed offsets: at most once, at least once" (samsa learn)
        Guide: docs/reference/chaos-bugs.md#a-consumer-gets-a-record-twice
      calm        passed        2.0 s
      lost-ack    not tried
        No producer wrote a record in the calm round.
      skew-even   passed        2.0 s, fired 1 time
      skew-odd    not tried     2.0 s, fired 0 times
        No consumer received a record in a partition that the hazard hides.
    samsa: For all details, use --report FILE or --trace DIR.
    samsa: 4 hazard rounds: 1 failed, 1 passed, 2 not tried.
    "
  `)
})

test.each<[string, Step[], RegExp]>([
  ['flaky', [FAIL, PASS], /failed after the hazard fired, but passed when it was repeated/],
  ['flaky', [{ exitCode: 1 }, PASS], /failed although the hazard had not fired/],
  ['not-tried', [FAIL, {}], /passed when it was repeated\. The hazard did not fire/],
  ['not-tried', [{}], /^No consumer received a record\.$/],
  ['inconclusive', [{ exitCode: 1 }, { exitCode: 1 }], /the hazard never fired/],
  ['inconclusive', [FAIL, { exitCode: 1 }], /fired in only one attempt/],
  ['inconclusive', [{ exitCode: 1 }, FAIL], /fired in only one attempt/],
])('the outcome is %s after %j, and the hazard is not blamed', async (outcome, steps, reason) => {
  const { results, output } = await play('redeliver', steps)
  expect(results[1]).toMatchObject({ outcome, reason: expect.stringMatching(reason) })
  expect(output).not.toMatch(/Probable fix|1 passed/)
})

test('shows both attempts of a flaky round, and does not claim to know the cause', async () => {
  const { output, results } = await play('redeliver', [{ exitCode: 3 }, PASS])
  expect(output).toContain(
    '  redeliver   flaky         2 attempts\n' +
      '    Attempt 1: failed with exit code 3, 2.0 s, fired 0 times\n' +
      '    Attempt 2: passed, 2.0 s, fired 1 time\n',
  )
  expect(results[1].reason).toMatch(
    /A test may be flaky, .*later than usual in the redeliver round, even if Samsa has not redelivered any yet/,
  )
})

test('says how many events are not shown if the runner is unknown', async () => {
  const step: Step = { ...FAIL, during: ({ fire }) => [fire(), fire()] }
  const { output } = await play('redeliver', [step, step])
  expect(output).toMatch('    2 more events not shown. Any of them may be the cause.\n')
})

test('adds the command for PowerShell to a failure', async () => {
  const { results, options } = await play('gaps', [FAIL, FAIL])
  expect(
    resultsText(results, { ...options, inPowerShell: (hazard) => `& samsa ${hazard}` }),
  ).toContain('-- pytest\n    Repeat in PowerShell: & samsa gaps\n')
})

test('says that a run without any fired hazard shows nothing', async () => {
  const { output } = await play('redeliver,gaps', [], [])
  expect(output).toMatch('2 hazard rounds: 2 not tried. No hazard fired')
})

test.each<[string, Step, number]>([
  ['Ctrl-C that the command handles', { exitCode: 2, during: (it) => it.signal('SIGINT') }, 130],
  ['SIGTERM, even if the command passes', { during: (it) => it.signal('SIGTERM') }, 143],
  ['a command that SIGINT has ended', { exitCode: 130 }, 130],
])('stops all rounds after %s', async (_, step, exitCode) => {
  const { outcomes, interruption } = await play('redeliver,gaps', [{ ...step, fires: true }])
  expect([outcomes, interruption]).toEqual([['interrupted', 'not-tried'], exitCode])
})

test('announces a hanging round, stops it and fails it even if it then exits with 0', async () => {
  const hang: Step = { fires: true, during: ({ clock }) => clock.advance(600_000) }
  const { outcomes, stops, output } = await play('gaps', [hang, hang])
  expect([outcomes, stops]).toEqual([['failed'], 2])
  const unwrapped = output.replaceAll(/\n +/g, ' ')
  expect(unwrapped).toMatch('running for 32 s, and the round without hazards took 2.0 s.')
  expect(unwrapped).toMatch(
    'Round gaps will be stopped in 35 s unless the command exits or Samsa can inject the hazard.',
  )
  expect(output).toMatch('Round gaps has made no progress for 66 s. Stopping it.')
  expect(output).toMatch('The command did not finish in time, so Samsa stopped it.')
})

test('does not stop a long round in which the hazard keeps firing', async () => {
  const during: Step['during'] = ({ clock, fire }) => {
    for (let i = 0; i < 2; i++) {
      clock.advance(50_000)
      fire()
    }
  }
  expect(await play('gaps', [{ during }])).toMatchObject({ outcomes: ['passed'], stops: 0 })
})
