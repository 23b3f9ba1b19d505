import { setImmediate } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { COMMANDS, runCommand } from '../../../src/cli/commands.ts'
import { bashReplacements, splitBashLine } from '../../../src/cli/completion/bash-line.ts'
import { clusterNames, NAMES_TIMEOUT_MS } from '../../../src/cli/completion/cluster-names.ts'
import { expectationOf } from '../../../src/cli/completion/expectation.ts'
import { BrokerHarness } from '../../support/broker-harness.ts'
import { createTopic } from '../../support/requests.ts'
import { fakeContext } from '../fake-context.ts'

async function complete(...args: string[]): Promise<string[]> {
  const context = fakeContext()
  expect(await runCommand(context, ['__complete', ...args])).toBe(0)
  return context.printed.out.trimEnd().split('\n')
}

function expected(line: string) {
  const words = line.split(' ')
  return expectationOf(COMMANDS, words.slice(0, -1), words.at(-1)!)
}

test.each(['bash', 'zsh', 'fish'])('the %s script evaluates no text', async (shell) => {
  const context = fakeContext()
  expect(await runCommand(context, ['completion', shell])).toBe(0)
  expect(context.printed.out).toContain(`__complete ${shell}`)
  expect(context.printed.out).not.toMatch(/\b(eval|compgen)\b/)
})

test('rejects an unknown shell', async () => {
  const context = fakeContext()
  expect(await runCommand(context, ['completion', 'toString'])).toBe(2)
  expect(context.printed.error).toContain('Expected bash, zsh or fish.')
})

test('prints one candidate per line, with a description for zsh and fish', async () => {
  expect(await complete('bash', 'samsa sto', 'sto')).toEqual(['words', 'stop', 'storage'])
  expect(await complete('fish', 'sto')).toContain('stop\tStop the broker')
  expect(await complete('zsh', 'cluster', '')).toContain('resume\tResume node N after a pause')
  expect(await complete('bash', 'samsa start --data-dir=', '')).toEqual(['directories'])
})

test.each([
  ['start --', '--detach'],
  ['status ', '--json'],
  ['help ', 'consume'],
  ['topics -b host:1 ', 'describe'],
  ['storage ', 'random-uuid'],
  ['completion ', 'fish'],
  ['kafka ', 'console-consumer'],
  ['kafka topics --', '--describe'],
])('after "samsa %s" offers %s', async (line, word) => {
  expect(await expected(line)).toMatchObject({
    choices: expect.arrayContaining([[word, expect.any(String)]]),
  })
})

test.each([
  ['consume ', 'topics'],
  ['consume --from-beginning or', 'topics'],
  ['topics delete a b ', 'topics'],
  ['groups describe ', 'groups'],
  ['groups reset billing --topic ', 'topics'],
  ['kafka consumer-groups --group ', 'groups'],
  ['kafka topics --topic=', 'topics'],
  ['start ', 'files'],
  ['consume --command-config ', 'files'],
  ['run -- npm --', 'files'],
  ['stop -d ', 'directories'],
])('after "samsa %s" completes %s', async (line, kind) => {
  expect((await expected(line)).kind).toBe(kind)
})

test.each(['start --port ', 'log dump --topic ', 'nothing ', 'kafka toString ', 'start --x='])(
  'after "samsa %s" offers nothing',
  async (line) => {
    expect(await expected(line)).toEqual({ kind: 'words', choices: [] })
  },
)

test.each(['-b h:1', '-bh:1', '--bootstrap-server h:1', '--bootstrap-server=h:1'])(
  'takes the cluster from %s',
  async (option) => {
    const options = new Map([['bootstrap-server', 'h:1']])
    expect(await expected(`consume ${option} `)).toEqual({ kind: 'topics', options })
  },
)

test('splits a bash line without expanding it', () => {
  expect(splitBashLine(String.raw`a\ b "c\"\d" '\' '' $(x) "e f`)).toEqual({
    words: ['a b', 'c"\\d', '\\', '', '$(x)', 'e f'],
    openQuote: '"',
  })
})

test.each([
  ['x a', 'a', 'a $(b);`c`', 'a\\ \\$\\(b\\)\\;\\`c\\`'],
  ['x app:b', 'b', 'app:billing', 'billing'],
  ['x --topic=o', 'o', '--topic=orders', 'orders'],
  ['x "a ', 'a ', 'a b', 'a b'],
  ["x 'a", 'a', 'a$b', 'a$b'],
  ['x "a', 'a', 'a$(b)', undefined],
  ["x 'a", 'a', "a'b", undefined],
])('in %j, bash replaces %j for the name %j with %j', (line, replaced, name, text) => {
  expect(bashReplacements(line, replaced, [name, 'other'])).toEqual(text ? [text] : [])
})

test('lists topics and groups, without internal topics and unsafe names', async () => {
  const harness = await BrokerHarness.start({ set: ['num.partitions=1'] })
  createTopic(harness.link(), 'orders')
  const context = fakeContext({
    network: async () => harness.network,
    clock: harness.clock,
    pause: () => new Promise(() => {}),
  })
  const settled = async <Result>(work: Promise<Result>): Promise<Result> => {
    let isSettled = false
    void work.finally(() => (isSettled = true)).catch(() => undefined)
    const hasSettled = () => isSettled
    while (!hasSettled()) {
      await setImmediate()
      if (!harness.clock.runTick()) harness.advance(10)
    }
    return work
  }
  for (const group of ['a $(b)', 'two\nlines', '\u001b[2J', '-x']) {
    const words = ['--reset-offsets', `--group=${group}`, '--topic=orders', '--to-earliest']
    const reset = ['kafka', 'consumer-groups', '--bootstrap-server=localhost:9092', '--execute']
    await settled(runCommand(context, [...reset, ...words]))
  }
  expect(await settled(clusterNames(context, 'topics', new Map()))).toEqual(['orders'])
  expect(await settled(clusterNames(context, 'groups', new Map()))).toEqual(['a $(b)'])
  await harness.stop()
})

test('offers no names after the timeout or after an error', async () => {
  const hanging = fakeContext({ network: () => new Promise(() => {}) })
  const before = hanging.clock.monotonic()
  expect(await clusterNames(hanging, 'topics', new Map())).toEqual([])
  expect(hanging.clock.monotonic() - before).toBe(NAMES_TIMEOUT_MS)
  const failing = fakeContext({ pause: () => new Promise(() => {}) })
  expect(await clusterNames(failing, 'groups', new Map([['command-config', '/none']]))).toEqual([])
  expect(failing.printed).toEqual({ out: '', error: '' })
})
