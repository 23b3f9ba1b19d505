// The commands that start and stop brokers or read their directories, and those without a size.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpuReading } from '../../method/usage.ts'
import { countOf, createFilled, manyTopics, namesOf, startBroker, stopBroker } from './set-ups.ts'
import {
  childrenOf,
  type Cost,
  type Expected,
  type SetUp,
  type Shape,
  type Stage,
} from './stage.ts'

const CLUSTER_PORT_OFFSET = 3
const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'

export function processShapes(stage: Stage): Shape[] {
  const n = countOf(stage)
  const data = stage.path('data')
  const properties = (name: string): string =>
    stage.write(`${name}.properties`, `log.dirs=${stage.path(name)}\n`)
  const fixed = (name: string, expected: Expected, more = ''): Shape =>
    stage.command(name, undefined, [], `${name} ${more}`.trim(), expected)
  const on =
    (...given: SetUp[]) =>
    (name: string, more: string, expected: Expected): Shape =>
      stage.command(name, `${n} topics`, given, `${name} ${more}`, expected)
  const running = on(manyTopics)
  const stopped = on(manyTopics, stopBroker)
  const cluster = (action: string, expected: Expected = 1): Shape =>
    on(runningCluster)(`cluster ${action}`, `-d ${stage.path('cluster')}`, expected)
  /** Counts all CPU time of the new brokers, and none of the commands that start them. */
  const timeStart = (
    name: string,
    size: string | undefined,
    given: SetUp[],
    start: SetUp,
  ): Shape => {
    const measure = async (): Promise<Cost> => {
      const startedAt = performance.now()
      await start(stage)
      const seconds = (performance.now() - startedAt) / 1000
      const brokerCpuSeconds = stage.brokerPids.reduce((sum, pid) => sum + cpuReading(pid).ticks, 0)
      return { seconds, cpuSeconds: 0, brokerCpuSeconds }
    }
    return { name, size, given, measure }
  }
  const topics = namesOf(stage, '-t topic').join(' ')
  return [
    fixed('--version', 1),
    fixed('--help', /Usage/),
    fixed('config', 1, `-d ${data}`),
    fixed('config --json', 1, `-d ${data}`),
    fixed('protocol', /Produce/),
    fixed('completion bash', /complete/),
    fixed('example', 1),
    fixed('exercise', 1),
    fixed('kafka-home', 1, stage.path('kafka')),
    fixed('storage random-uuid', 1),
    fixed('storage version-mapping', 1),
    fixed('storage feature-dependencies', 1, '-f transaction.version=2'),
    fixed('storage format', 1, `-t ${CLUSTER_ID} -c ${properties('formatted')}`),
    on()('run', `${topics} -- true`, 0),
    on()('embed', topics, 0),
    running('status', `-d ${data}`, 1),
    running('logs', `-d ${data}`, 1),
    running('stop', `-d ${data}`, 1),
    stopped('storage info', `-c ${properties('data')}`, 1),
    stopped('storage check', `-c ${properties('data')}`, 0),
    stopped('log verify', data, 1),
    stopped('log dump', data, n),
    stopped('log index', data, 0),
    stopped('log repair', data, 1),
    timeStart('start', `${n} topics`, [manyTopics, stopBroker], startBroker),
    timeStart('cluster start', undefined, [], (one) => one.prepare([emptyCluster])),
    cluster('status'),
    cluster('pause 3'),
    cluster('resume 3'),
    cluster('add'),
    cluster('kill 2'),
    cluster('restart 2'),
    cluster('stop 3'),
  ]
}

/** Three nodes. */
const emptyCluster: SetUp = async (stage) => {
  const port = stage.port + CLUSTER_PORT_OFFSET
  const words = ['cluster', 'start', '-d', stage.path('cluster'), '-p', `${port}`, '--no-console']
  const launcher = spawn(process.execPath, [stage.bin, ...words], { stdio: 'ignore' })
  const exited = once(launcher, 'exit')
  stage.onClose(() => {
    launcher.kill()
    return exited
  })
  for (const node of [0, 1, 2]) await stage.run(`ready --wait 60 -b 127.0.0.1:${port + node}`)
  stage.brokerPids = childrenOf(launcher.pid)
}

/** The cluster, with the topics topic-N. */
const runningCluster: SetUp = async (stage) => {
  await stage.prepare([emptyCluster])
  const client = await stage.connect('bench', stage.port + CLUSTER_PORT_OFFSET)
  await createFilled(client, namesOf(stage, 'topic'), 1)
}
