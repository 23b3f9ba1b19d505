// Tests in-place hand-overs with a real launcher and real nodes on virtual time. Samsa also stands
// in for Apache Kafka, so only the way the launcher starts, finds and stops a node differs.
import path from 'node:path'
import { afterEach, expect, test } from 'vitest'
import { KAFKA_VERSION } from '../../../base/kafka-version.ts'
import { seededRandom } from '../../../base/random.ts'
import { posixWord } from '../../../base/shell-words.ts'
import { AlterPartitionReassignments } from '../../../protocol/api/45-alter-partition-reassignments.ts'
import { installationIn } from '../../../src/cli/cluster/hand-over/apache-folder.ts'
import { toApache, toSamsa } from '../../../src/cli/cluster/hand-over/goals.ts'
import {
  reportNodesLeft,
  untilInterrupted,
} from '../../../src/cli/cluster/hand-over/interruption.ts'
import { reassignmentSteps } from '../../../src/cli/cluster/hand-over/reassignments.ts'
import { clusterFindings, roll } from '../../../src/cli/cluster/hand-over/rolling.ts'
import { checkHealth, surveyOf } from '../../../src/cli/cluster/hand-over/survey.ts'
import { Launcher, type LauncherStatus } from '../../../src/cli/cluster/launcher.ts'
import { planFor, readPlan, writePlan } from '../../../src/cli/cluster/plan.ts'
import { renderView } from '../../../src/cli/cluster/view.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { ClusterHarness } from '../../support/cluster-harness.ts'
import { fakeContext } from '../fake-context.ts'
import { fullTest } from '../../support/full-test.ts'

const WISHES = { voters: 3, port: 9001, set: [], host: '127.0.0.1' }
const APACHE = `Apache Kafka ${KAFKA_VERSION}`
const LOOK_MS = 20
let bench

afterEach(async () => {
  for (const id of [1, 2, 3]) if (bench.node(id) !== undefined) await bench.kill(id)
})

async function scene() {
  bench = new ClusterHarness({})
  const { clock } = bench
  const after = (ms, run) => clock.at(clock.monotonic() + ms, run)
  const when = (isTrue, run) => (isTrue() ? run() : after(LOOK_MS, () => when(isTrue, run)))
  const context = fakeContext({ clock })
  const state = {
    starts: [] as string[],
    /** For each graceful stop, whether all replicas were in sync at that moment. */
    stops: [] as boolean[],
    told: [] as string[],
    /** The error with which Apache Kafka fails to start, by node ID. */
    failures: new Map(),
    byHand: new Set(),
    isFull: (_path) => false,
  }
  const fs = new Proxy(context.fs, {
    get:
      (target, name) =>
      (path, ...rest) => {
        if (name === 'open' && rest[0] !== 'read' && state.isFull(path)) {
          throw Object.assign(new Error('full'), { code: 'ENOSPC' })
        }
        return target[name](path, ...rest)
      },
  })
  const processOf = (id, events, apache?) => {
    const signal = (name) => {
      if (name === 'SIGKILL') bench.killNow(id)
      else {
        state.stops.push(
          bench.partitions().every(({ isr, replicas }) => isr.length === replicas.length),
        )
        bench.stopLater(id)
      }
      after(0, () =>
        when(
          () => bench.node(id) === undefined,
          () => events.ended(name, ''),
        ),
      )
    }
    return { pid: id, signal, query: async () => undefined, end: () => signal('SIGKILL'), apache }
  }
  const start = (program, apache?) => (id, events) => {
    state.starts.push(`${program} ${id}`)
    const failure = apache && state.failures.get(id)
    if (failure !== undefined) after(100, () => events.ended('exit code 1', failure))
    else {
      bench.boot(id)
      const node = bench.node(id)
      after(0, () => when(() => node.state !== 'starting', events.ready))
    }
    return processOf(id, events, apache)
  }
  const ofApache = { isByHand: false, wasPaused: false, release() {} }
  const processes = {
    samsa: start('samsa'),
    apache: start('apache', ofApache),
    find: (id, events) =>
      state.byHand.has(id) ? processOf(id, events, { ...ofApache, isByHand: true }) : undefined,
  }
  const plan = planFor(undefined, WISHES, seededRandom(1))
  writePlan(fs, '/c', plan)
  const console = { 'console-port': undefined, 'no-console': true }
  const options = { ...WISHES, directory: '/c', json: false, console }
  const launcher = new Launcher({ ...context, fs }, options, plan, processes)
  await done(launcher.startAll())
  await bench.createTopic('orders', [1, 2, 3], [2, 3, 1])
  state.starts.length = 0
  const on = {
    fs,
    clock,
    directory: '/c',
    network: bench.wires.shared,
    pause: (ms) => new Promise<void>((resolve) => after(ms, resolve)),
    send: (command) => launcher.execute(command),
    report: (_event, text) => state.told.push(text),
  }
  context.addFile(`/kafka/libs/kafka_2.13-${KAFKA_VERSION}.jar`, '')
  const tools = { run: async () => undefined, freeMemory: () => Infinity }
  const goal = toApache(
    { ...on, error: expect.fail },
    tools,
    installationIn(fs, '/kafka', {}),
    '--to /kafka',
  )
  const status = () => launcher.execute({ name: 'status' }) as Promise<LauncherStatus>
  const programs = async () => (await status()).nodes.map((node) => `${node.program} ${node.state}`)
  return { state, on, goal, status, programs, text: (name) => readFile(fs, name)?.toString() }
}

async function done(work) {
  let isOver = false
  work.then(
    () => (isOver = true),
    () => (isOver = true),
  )
  await bench.until(() => isOver, 120_000)
  return work
}

const activeController = () => [1, 2, 3].find((id) => bench.node(id).parts.metadata.isActive())

test('moves nodes to Apache Kafka and back one at a time, waiting for a full ISR', async () => {
  const { state, on, goal, programs, text } = await scene()
  const active = activeController()
  expect(await done(clusterFindings(on, goal, [1, 2, 3]))).toEqual([])
  await done(roll(on, goal, []))
  expect(state.starts.toSorted()).toEqual(['apache 1', 'apache 2', 'apache 3'])
  expect(state.starts.at(-1)).toBe(`apache ${active}`)
  expect(await programs()).toEqual(Array(3).fill(`${APACHE} running`))
  expect(readPlan(on.fs, '/c')!.apache![2]).toEqual({
    folder: path.resolve('/kafka'),
    release: KAFKA_VERSION,
  })
  expect(text('/c/node2.apache.sh')).toContain(
    `kafka.Kafka ${posixWord(path.resolve('/c/node2.apache.properties'))}`,
  )
  expect(text('/c/node2.apache.properties')).toContain('group.min.session.timeout.ms=100\n')
  await done(roll(on, toSamsa(on), []))
  expect(await programs()).toEqual(Array(3).fill('Samsa running'))
  expect(readPlan(on.fs, '/c')).not.toHaveProperty('apache')
  expect(text('/c/node2.apache.sh')).toBeUndefined()
  expect(state.stops).toEqual(Array(6).fill(true))
})

fullTest(
  'status, kill and restart work in a cluster that mixes Samsa and Apache Kafka',
  async () => {
    const { state, on, goal, status } = await scene()
    await done(roll(on, goal, [2]))
    for (const node of [2, 3]) {
      await done(on.send({ name: 'kill', node }))
      await done(on.send({ name: 'restart', node }))
    }
    expect(state.starts).toEqual(['apache 2', 'apache 2', 'samsa 3'])
    const lines = renderView(
      { status: await status(), controller: null, partitions: [] },
      { height: 24 },
    )
    expect(lines.slice(2).map((line) => line.split(/ {2,}/).at(-1))).toEqual([
      'program',
      'Samsa',
      APACHE,
      'Samsa',
    ])
    await expect(on.send({ name: 'leave' })).rejects.toThrow(
      'cannot exit yet, because some nodes have not been handed over to Apache Kafka',
    )
    // A node that is already down moves back immediately, without waiting for its own replicas.
    await done(on.send({ name: 'kill', node: 2 }))
    expect(await done(clusterFindings(on, toSamsa(on), [2]))).toEqual([])
    await done(roll(on, toSamsa(on), []))
    expect(state.starts.at(-1)).toBe('samsa 2')
  },
)

fullTest(
  'rolls back a node that fails to start with Apache Kafka, and can resume later',
  async () => {
    const { state, on, goal, programs, text } = await scene()
    const id = activeController()
    state.failures.set(id, 'no memory.')
    await expect(done(roll(on, goal, []))).rejects.toThrow(
      `Node ${id} did not start with ${APACHE}: no memory. It is running with Samsa again.\n` +
        `Not moved yet: node ${id}. To resume, run:\n  samsa cluster hand-over --to /kafka`,
    )
    expect((await programs())[id! - 1]).toBe('Samsa running')
    expect(Object.keys(readPlan(on.fs, '/c')!.apache!)).not.toContain(`${id}`)
    expect(text(`/c/node${id}.apache.sh`)).toBeUndefined()
    state.failures.clear()
    state.starts.length = 0
    await done(roll(on, goal, []))
    expect(state.starts).toEqual([`apache ${id}`])
  },
)

test.each([
  [
    'before the node stops',
    '.apache.properties',
    /the disk is full\)\. Node 1 is still running unchanged/,
    [],
  ],
  [
    'while it is down',
    'cluster.json',
    /the disk is full\)\. It is running with Samsa again/,
    ['samsa 1'],
  ],
])('keeps the node on Samsa if the disk is full %s', async (_when, file, sentence, starts) => {
  const { state, on, goal, programs } = await scene()
  state.isFull = (path) => path.includes(file)
  await expect(done(roll(on, goal, [1]))).rejects.toThrow(sentence)
  expect(state.starts).toEqual(starts)
  expect(await programs()).toEqual(Array(3).fill('Samsa running'))
  expect(readPlan(on.fs, '/c')).not.toHaveProperty('apache')
})

test('records a rollback on a full disk once space is available', async () => {
  const { state, on, goal, status } = await scene()
  state.failures.set(1, 'no room.')
  state.isFull = () => state.starts.length > 0
  await expect(done(roll(on, goal, [1]))).rejects.toThrow('It is running with Samsa again')
  expect(readPlan(on.fs, '/c')).toHaveProperty('apache')
  state.isFull = () => false
  await status()
  expect(readPlan(on.fs, '/c')).not.toHaveProperty('apache')
})

fullTest(
  'stops no node while another is down, and reports which node it is waiting for',
  async () => {
    const { state, on, goal } = await scene()
    const victim = activeController()
    const rolling = roll(on, goal, [])
    await bench.until(() => state.starts.length === 1)
    await done(on.send({ name: 'kill', node: victim }))
    const waiting = `  waiting: node ${victim} is not running. Run 'samsa cluster restart ${victim}' to start it.`
    await bench.until(() => state.told.includes(waiting))
    expect(state.stops).toHaveLength(1)
    expect(await done(clusterFindings(on, goal, [victim!]))).toMatchObject([{ kind: 'obstacle' }])
    await done(on.send({ name: 'restart', node: victim }))
    await done(rolling)
    expect(state.stops).toEqual([true, true, true])
  },
)

test('treats a manually started Apache Kafka as running and starts no second process', async () => {
  const { state, on, goal, programs } = await scene()
  await done(on.send({ name: 'stop', node: 2 }))
  bench.boot(2)
  state.byHand.add(2)
  expect(await programs()).toEqual(['Samsa running', 'Apache Kafka running', 'Samsa running'])
  await expect(on.send({ name: 'restart', node: 2 })).rejects.toThrow(
    'Apache Kafka process that was started manually (pid 2)',
  )
  expect(await done(clusterFindings(on, goal, [1]))).toMatchObject([{ kind: 'obstacle' }])
  await done(on.send({ name: 'stop' }))
  expect(state.starts).toEqual([])
  expect([1, 2, 3].filter((id) => bench.node(id) !== undefined)).toEqual([2])
})

test('treats localhost and 127.0.0.1 as the same voter address', async () => {
  const { on, status } = await scene()
  const found = await status()
  const at = (host) => {
    const nodes = found.nodes.map((node) =>
      node.id === 3 ? { ...node, address: `${host}:9003` } : node,
    )
    return done(checkHealth(on, { ...found, nodes }, host))
  }
  await bench.pass(1000)
  expect(await at('localhost')).toHaveProperty('controller')
  expect(await at('127.0.0.2')).toEqual({ lack: expect.stringContaining('address of node 3') })
})

test('reports topics that would go offline before stopping any node', async () => {
  const { on, goal } = await scene()
  await bench.createTopic('alone', [2])
  await bench.pass(100)
  expect(await done(clusterFindings(on, goal, [1]))).toEqual([])
  expect(await done(clusterFindings(on, goal, [2]))).toEqual([
    {
      kind: 'risk',
      text: expect.stringContaining(
        'offline while the node that hosts that replica restarts: alone.',
      ),
    },
  ])
})

fullTest(
  'the survey waits for a running node that is still fenced, and names one that stays so',
  async () => {
    const { on, status } = await scene()
    const allRunning = await status()
    await bench.stop(3)
    await expect(done(surveyOf(on, allRunning))).rejects.toThrow(/node id 3\)\. Check the log/)
    bench.clock.at(bench.clock.monotonic() + 5000, () => bench.boot(3))
    expect((await done(surveyOf(on, allRunning))).partitions).toHaveLength(2)
  },
)

test('a move plan uses the target replicas of a reassignment in progress', async () => {
  const { on, status } = await scene()
  await bench.createTopic('moving', [1, 2])
  await done(on.send({ name: 'kill', node: 3 }))
  const topics = [{ name: 'moving', partitions: [{ partitionIndex: 0, replicas: [3, 2] }] }]
  const requested = bench
    .link(1)
    .send(AlterPartitionReassignments, 1, { timeoutMs: 30_000, topics })
  await bench.until(() => requested.response !== undefined)
  await bench.pass(100)
  const { partitions } = await done(surveyOf(on, await status()))
  const moving = partitions.filter(({ topic }) => topic === 'moving')
  const goalsOn = (...ids) =>
    reassignmentSteps(moving, ids).map((step) => step.partitions[0]!.replicas)
  expect(goalsOn(101, 102, 103)).toEqual([[101, 102]])
  expect(goalsOn(2, 3)).toEqual([[3, 2]])
})

fullTest('Ctrl-C finishes the current node, then reports the state and how to resume', async () => {
  const { state, on, goal, programs } = await scene()
  let interrupt
  const signal = new Promise((resolve) => (interrupt = resolve))
  const send = (command) => {
    if (command.name === 'swap') interrupt('SIGINT')
    return on.send(command)
  }
  const resumption = { goal, chosen: [], command: 'samsa cluster hand-over --to /kafka' }
  const work = (through) => roll(through, goal, [])
  expect(await done(untilInterrupted({ ...on, send }, signal, resumption, work))).toBe(false)
  expect((await programs()).toSorted()).toEqual([
    `${APACHE} running`,
    'Samsa running',
    'Samsa running',
  ])
  expect(reportNodesLeft(on, resumption)).toBe(true)
  expect(state.told.at(-1)).toMatch(
    /nodes \d and \d did not move.*node \d {2}Apache Kafka \d.*To resume, run: samsa cluster hand-over --to \/kafka$/s,
  )
  await done(roll(on, goal, []))
  expect(reportNodesLeft(on, resumption)).toBe(false)
})
