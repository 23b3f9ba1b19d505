// The course in which a student builds a broker. test/e2e/course checks all planted bugs.
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { pause, systemClock } from '../../base/clock.ts'
import { encodeRequest, Metadata } from '../../protocol/index.ts'
import { runCommand } from '../../src/cli/commands.ts'
import { withoutStagesFrom } from '../../src/cli/exercise/broker-starter.ts'
import { checkStages } from '../../src/grader/course/check.ts'
import { Cluster } from '../../src/grader/course/cluster.ts'
import { malformation } from '../../src/grader/course/malformed.ts'
import { HOST, reservePorts } from '../../src/grader/course/ports.ts'
import { noHint, Rule } from '../../src/grader/course/rule.ts'
import { Run } from '../../src/grader/course/run.ts'
import { STAGES } from '../../src/grader/course/stages.ts'
import { logsSideBySide } from '../../src/grader/report.ts'
import { isAlive } from '../../src/platform/signals.ts'
import { nodeFileSystem } from '../../storage/fs/node-fs.ts'
import { temporaryFolder } from '../cli/exercise/temporary-folder.ts'
import { fakeContext } from '../cli/fake-context.ts'
import { applying, BUGS, STALLS } from '../e2e/course/bugs.ts'
import { fullTest } from '../support/full-test.ts'
import { minimalBroker, SOLUTION } from '../support/minimal-broker.ts'
import { sampleOf } from '../support/sample.ts'

const PATIENT = ['--timeout', '100']
const SEEDED = [...PATIENT, '--random-seed', '1']
const read = (...parts) => readFileSync(path.join(...parts), 'utf8')

async function samsa(words, more = {}) {
  const real = { fs: nodeFileSystem(), clock: systemClock(), pause, environment: process.env }
  const context = fakeContext({ ...real, ...more })
  return { exitCode: await runCommand(context, ['exercise', ...words]), ...context.printed }
}

test.each(sampleOf(STAGES))('our solution passes $name', async ({ name }) => {
  const command = await minimalBroker(temporaryFolder())
  const { exitCode, out } = await samsa(['check', name, ...SEEDED, '--', ...command])
  expect(out).toContain(`PASSED ${name}`)
  expect(exitCode).toBe(0)
})

test('our solution has fewer than 1,200 lines, and uses only Node.js and samsa/protocol', () => {
  const source = readdirSync(SOLUTION)
    .map((name) => read(SOLUTION, name))
    .join('')
  expect(source.split('\n').length).toBeLessThan(1200)
  expect(source).not.toMatch(/from '(?!node:|\.\/|samsa\/protocol')/)
})

test('every planted bug still applies to our solution', () => {
  const bugs = Object.values(BUGS).map(([, , ...edits]) => edits)
  const stalls = Object.values(STALLS).map(([, ...edits]) => edits)
  for (const edits of [...bugs, ...stalls]) {
    for (const [name] of edits)
      expect(() => applying(edits)(read(SOLUTION, `${name}.ts`), name)).not.toThrow()
  }
})

fullTest('a loss names the record, its events and the logs, within 80 columns', async () => {
  const [, , ...edits] = BUGS['wipes-and-recopies']!
  const command = await minimalBroker(temporaryFolder(), applying(edits))
  const { exitCode, out } = await samsa([
    'check',
    'broker-6',
    '--scenario=2',
    ...SEEDED,
    '--',
    ...command,
  ])
  const report = out.slice(out.indexOf('What happened'))
  expect(report).toMatch(/acknowledged "a"[^]*killed node 1[^]*Record "a" is lost/)
  expect(report).toMatch(/0: a \(epoch 0\) +0: c \(epoch 2\) +0: a \(epoch 0\)/)
  expect(report.split('\n').filter((line) => line.length > 80)).toEqual([])
  expect(exitCode).toBe(1)
})

fullTest('the stress finds a race, prints its seed, and keeps the files on request', async () => {
  const [, , ...edits] = BUGS['yields-before-append']!
  const command = await minimalBroker(temporaryFolder(), applying(edits))
  const { out, error } = await samsa([
    'check',
    'broker-2',
    '--scenario=stress',
    '--keep',
    ...SEEDED,
    '--',
    ...command,
  ])
  const directory = /directories in\s+(.*)/.exec(error)![1]!
  expect(readdirSync(path.join(directory, '1'))).toContain('payments-0')
  rmSync(directory, { recursive: true })
  expect(out).toMatch(/Two records share offset[^]*--scenario 6 --random-seed 1\n$/)
  expect(out).not.toContain('Hint')
})

fullTest.each([
  ['pads-segment', /^$/],
  ['absolute-index-offsets', /index file/],
])('only a wrong index gets the hint about the index: %s', async (bug, hint) => {
  const [, , ...edits] = BUGS[bug]!
  const command = await minimalBroker(temporaryFolder(), applying(edits))
  const { out } = await samsa(['check', 'broker-3', '--json', ...SEEDED, '--', ...command])
  expect(JSON.parse(out)).toMatchObject({
    reason: 'wrong-files',
    hint: expect.stringMatching(hint),
  })
})

fullTest('grading continues after a failure, and reports each scenario', async () => {
  const scenarios = {
    fails: async () => new Rule('Add.').expect('The sum', 1, 2),
    passes: async () => undefined,
  }
  const stages = ['first', 'second'].map((name) => ({ ...STAGES[0]!, name, scenarios }))
  const context = { ...fakeContext({ environment: process.env }), clock: systemClock(), pause }
  const report = await checkStages(context, 'broker', stages, {
    command: await minimalBroker(temporaryFolder()),
    timeoutMs: 100_000,
    randomSeed: 7,
    keepsFiles: false,
    isGrading: true,
    scenario: undefined,
    report: () => undefined,
    print: () => undefined,
  })
  expect(report).toMatchObject({ passed: false, scenario: 'fails', hint: 'Add.', randomSeed: 7 })
  expect(report!.scenarios![2]).toMatchObject({ reason: 'wrong-response', hint: '' })
  expect(report!.scenarios![3]).toMatchObject({ passed: true, hint: null })
  expect(report!.scenarios!.map((one) => `${one.exercise} ${one.number} ${one.passed}`)).toEqual([
    'first 1 false',
    'first 2 true',
    'second 1 false',
    'second 2 true',
  ])
})

test.each([
  ['broker-2 --scenario=Fetch', '6  Stress'],
  ['broker --scenario=1', 'needs one stage'],
  ['broker-2 --random-seed=4294967296', 'expected an integer'],
  ['broker --through=7', 'expected a stage from 1 to 6'],
  ['broker-2 --through=2', 'needs the name broker'],
  ['balances --through=2', 'needs the name broker'],
  ['balances --keep', 'only to the check of a broker'],
])('rejects check %s', async (words, text) => {
  const { exitCode, error } = await samsa(['check', ...words.split(' '), '--', 'unused'])
  expect(error).toContain(text)
  expect(exitCode).toBe(2)
})

test.each([
  [noHint.failure('hung', ''), 'Wake up.'],
  [noHint.failure('malformed', ''), ''],
  [new Rule('Listen.').failure('hung', ''), 'Listen.'],
])('a rule explains only a failure of its own kind that has no hint (%#)', async (error, hint) => {
  await expect(new Rule('Wake up.').explains(Promise.reject(error), 'hung')).rejects.toMatchObject({
    failure: { hint },
  })
})

test('the annotated bytes of the first chapter are a Metadata request', () => {
  const hex = read('docs/course/1-wire-protocol.md')
    .match(/^([\da-f]{2} )+/gm)!
    .join('')
  const body = { topics: [{ name: 'orders' }], allowAutoTopicCreation: false }
  const frame = encodeRequest(Metadata, 4, { correlationId: 7, clientId: 'kcat' }, body)
  expect(hex.replaceAll(' ', '')).toBe(frame.toString('hex'))
})

test.each([
  ['00000000 0000', 'brokers.length at byte 8 needs 4 bytes, but 2 are left'],
  ['00000000 00000001 00000001 0009 61', 'brokers[0].host at byte 16 has the length 9, but 1'],
  ['00000000 ffffffff', 'brokers at byte 8 has the invalid length -1'],
  ['00000000 00000000 ffff ffffffff 00000000 0000', '2 bytes follow the last field, from byte 22'],
])('names the field and the byte at which %s is malformed', (hex, text) => {
  const frame = Buffer.from(hex.replaceAll(' ', ''), 'hex')
  expect(malformation(Metadata.response, 4, frame, 0)).toContain(text)
})

fullTest('Ctrl-C ends brokers that hang, deletes their files, and prints the report', async () => {
  const script =
    'console.log(`node=${process.pid}=${process.env.DATA_DIR}`); setInterval(() => {}, 1000)'
  const nodes: string[][] = []
  let interrupt
  const stopSignal = () => new Promise((resolve) => (interrupt = resolve))
  const error = (text) =>
    text.includes('node=') && nodes.push(text.trim().split('=')) === 3 && interrupt()
  const words = ['check', 'broker-5', '-v', ...PATIENT, '--', process.execPath, '-e', script]
  const { exitCode, out } = await samsa(words.toSpliced(2, 0, '--json'), { stopSignal, error })
  expect(exitCode).toBe(130)
  const [first, ...rest] = JSON.parse(out).scenarios.map(({ reason }) => reason)
  expect(first).toBe('interrupted')
  expect(rest).toEqual(Object.keys(STAGES[4]!.scenarios).slice(1).fill('not-run'))
  expect(nodes.filter(([, pid, folder]) => isAlive(Number(pid)) || existsSync(folder!))).toEqual([])
})

fullTest.each([
  ['never-connected', 'setInterval(() => {}, 1000)', '1'],
  ['crashed', 'process.exitCode = 1', '100'],
])('a broker that never listens is started only once: %s', async (reason, script, timeout) => {
  const words = ['check', 'broker', '--through=2', '--json', `--timeout=${timeout}`]
  const { exitCode, out } = await samsa([...words, '--', process.execPath, '-e', script])
  const [first, ...rest] = JSON.parse(out).scenarios
  const titles = STAGES.slice(0, 2).flatMap(({ scenarios }) => Object.keys(scenarios))
  expect(first).toMatchObject({ scenario: titles[0], reason })
  expect(rest).toMatchObject(
    titles.slice(1).map((scenario) => ({ scenario, passed: false, reason: 'not-run' })),
  )
  expect(exitCode).toBe(1)
})

fullTest('--through 1 continues after a failure, and prints a line for each scenario', async () => {
  const [, , ...edits] = BUGS['accepts-any-version']!
  const command = await minimalBroker(temporaryFolder(), applying(edits))
  const { out } = await samsa(['check', 'broker', '--through=1', ...SEEDED, '--', ...command])
  const results = out.match(/^(PASSED|FAILED) broker-\d/gm)!
  expect(results).toHaveLength(Object.keys(STAGES[0]!.scenarios).length)
  expect(results.join()).toMatch(/FAILED broker-1.*PASSED broker-1/)
})

fullTest('a failed check exits with 1 even if the reader of its report is gone', async () => {
  const out = () => expect.fail('On a closed pipe, this write would exit with 0')
  for (const format of [[], ['--json']]) {
    const words = ['check', 'broker-1', ...format, '--', process.execPath, '-e', '']
    expect((await samsa(words, { out })).exitCode).toBe(1)
  }
})

test('reports a broker that outlives the command which started it', async () => {
  const context = fakeContext({ environment: process.env })
  const command = [process.execPath, '-e', 'console.log("up"); process.stdin.resume()']
  const run = new Run(
    { ...context, clock: systemClock(), pause },
    100_000,
    new AbortController().signal,
  )
  const survivor = createServer((socket) => socket.destroy())
  const print = () => survivor.listen(cluster.portOf(1), HOST)
  const cluster = new Cluster(run, { ...STAGES[0]!.shape, command, print })
  onTestFinished(() => cluster.close().finally(() => survivor.close()))
  await cluster.open()
  Object.assign(run, { timeoutMs: 0 })
  await expect(cluster.kill(1)).rejects.toThrow('Node 1 still listens')
})

fullTest('the launcher carries out commands, and explains mistakes', async () => {
  const command = await minimalBroker(temporaryFolder())
  const typed = 'kil 1\r\nkill 4\nkill 1\n\nelect 1\nelect 2\nisr 3\nstart 1\nelect 1\nlogs\nquit'
  const input = async function* () {
    yield Buffer.from(typed)
  }
  const options = [...PATIENT, `--port=${(await reservePorts(3)).ports[0]}`]
  const { exitCode, out } = await samsa(['run', 'broker-6', ...options, '--', ...command], {
    input,
  })
  const expected = [
    "Unknown command 'kil'",
    'Expected a node from 1 to 3',
    'type: elect 2',
    'Node 1 is not running',
    'leader in epoch 1, with ISR 2, 3',
    'must include the leader',
    'unclean',
    'Node 1: leader +Node 2: not in ISR',
  ]
  expect(out).toMatch(new RegExp(expected.join('[^]*')))
  expect(exitCode).toBe(0)
})

test('a starter has the chapters, the earlier stages, and this Samsa as its dependency', async () => {
  const folder = temporaryFolder()
  const words = ['start', 'broker-3', '-l', 'typescript', '--dir', folder]
  expect((await samsa(words)).exitCode).toBe(0)
  for (const { chapter, title } of STAGES) {
    expect(read(folder, 'course', chapter)).toContain(title)
    expect(read(folder, 'course', chapter)).not.toContain('](../')
  }
  expect(read(folder, 'src', 'segment.ts')).toMatch(/fs.writeSync[^]*TODO Stage 3/)
  expect(read(folder, 'src', 'segment.ts')).not.toContain('ftruncateSync')
  const { dependencies } = JSON.parse(read(folder, 'package.json'))
  expect(path.resolve(dependencies.samsa.replace(/^file:/, ''))).toBe(process.cwd())
  expect((await samsa(words)).error).toContain('already exists')
})

test('removes a marked paragraph up to a blank line or the end of its block', () => {
  const source =
    'def f():\r\n  # Stage 1: A\r\n  a()\n\n  # Stage 2: B\n  # C\n  if b:\n    return 1\n\n  # Stage 3: D\n  return d\ne()'
  expect(withoutStagesFrom(2, source)).toBe(
    'def f():\n  # Stage 1: A\n  a()\n\n  # TODO Stage 2: B\n  # C\n  pass\n\n  # TODO Stage 3: D\n' +
      '  raise NotImplementedError("Stage 3 is not implemented yet")\ne()',
  )
})

test('names the stage for a bare number, and says to keep the code of the last stage', async () => {
  const script = "console.error(`KeyError: 'NODE_ID'`); process.exitCode = 1"
  const { error } = await samsa(['check', '1', '--', process.execPath, '-e', script])
  expect(error).toContain('use the name broker-1')
  const start = ['start', 'broker-2', '--dir', temporaryFolder()]
  await samsa(start)
  expect((await samsa(start)).error).toContain('continue with your own code')
})

test('keeps the columns of the logs apart', () => {
  const records = [{ offset: 399_200, value: 'dependencies', leaderEpoch: 10 }]
  const logs = [1, 2, 3].map((nodeId) => ({
    nodeId,
    records,
    isLeader: false,
    isInSync: true,
    isRunning: true,
  }))
  expect(logsSideBySide(logs)).toMatch(/^( {2}399200: depe… \(epoch 10\)){3}$/m)
})
