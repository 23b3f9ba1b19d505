// A disk that is really full: the data directory is a tmpfs of 48 MB in a mount namespace of its own. An
// idempotent producer and a group that commits go on through it (librdkafka), room comes back in several
// ways, and the broker is stopped, killed and started on it: nothing acknowledged may be gone or doubled.
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  statfsSync,
  unlinkSync,
  writeSync,
} from 'node:fs'
import path from 'node:path'
import { hostPort } from '../apache/apache.ts'
import type { Cluster } from '../apache/cluster.ts'
import { stablePort } from '../apache/port.ts'
import { batch } from '../oracle/batch.ts'
import { reached, until } from '../kit/until.ts'
import { ask, createTopics, list } from './ask.ts'
import { Child } from './child.ts'
import { CODECS, GROUP, judge, judgeGroup, PARTITIONS, TOPIC } from './crash.ts'
import { logBytes } from './disk.ts'
import { acknowledged, compare, stored } from './ledger.ts'
import { PYTHON, requireKcat, requirePython } from './prepare.ts'
import type { Check, Trial } from './trial.ts'

const DISK_MEGABYTES = 48
/** What producers may find on a full disk: the ends of the last blocks of ten logs, and the reserve when
 * the broker has given it up. */
const LEFT_OVERS = 128 * 1024
const STORAGE_ERROR = 56
const NOT_COORDINATOR = 16
const NO_ERROR = 0
/** A topic of 8 MB, to be deleted for its room. */
const BALLAST = 'ballast'
/** The same, whose segments retention lets go. */
const AGING = 'aging'
/** Where our own Produce requests go. */
const PROBED = 'probed'

export const fullDisk: Check = {
  name: 'full-disk',
  about: 'a tmpfs of 48 MB fills under producers and a group, and has room again, five times',
  async run(trial) {
    requirePython('confluent_kafka', 'python3-confluent-kafka')
    requireKcat()
    const disk = await Disk.mount(trial)
    const port = await stablePort()
    const config = {
      'log.retention.check.interval.ms': '500',
      'log.initial.task.delay.ms': '0',
    }
    const start = () => trial.broker({ port, dataDir: disk.path('data'), config })
    const broker = await start()
    await createTopics(broker.bootstrap, [TOPIC], PARTITIONS)
    await createTopics(broker.bootstrap, [BALLAST, PROBED], 1)
    await createAging(broker)
    for (const topic of [BALLAST, AGING]) await fillBallast(broker, topic)
    const program = (name: string, ...args: string[]) => {
      const file = path.resolve('test', 'interop', 'python', name)
      return new Child(trial, name, PYTHON, [file, hostPort(broker.bootstrap), ...args])
    }
    const producer = program('ledger.py', TOPIC, String(PARTITIONS), '1500', CODECS)
    const member = program('member.py', GROUP, TOPIC)
    await member.first('committed')
    const story = new Story(trial, disk, producer)
    await story.fileRemoved(broker)
    await story.topicDeleted(broker)
    await story.retained(broker)
    const second = await story.killedWhileFull(broker, start)
    const third = await story.stoppedWhileFull(second, start)
    await producer.signal('SIGTERM')
    judge(trial, producer, compare(acknowledged(producer), stored(third, TOPIC, 'value')))
    await judgeGroup(trial, third, producer, member)
  },
}

class Story {
  readonly #trial: Trial
  readonly #disk: Disk
  readonly #producer: Child

  constructor(trial: Trial, disk: Disk, producer: Child) {
    this.#trial = trial
    this.#disk = disk
    this.#producer = producer
  }

  async fileRemoved(broker: Cluster): Promise<void> {
    const trial = this.#trial
    await this.#fill(broker)
    const metadata = await ask(broker.bootstrap, 'Metadata', 9, { topics: null }).catch(() => null)
    trial.expect('the broker lives on a full disk and answers Metadata', metadata !== null)
    if (metadata === null) return
    const created = await errorOfCreate(broker, 'new')
    // A last block of the metadata log may have room for it.
    trial.expect(
      'CreateTopics on a full disk is refused, or done',
      [STORAGE_ERROR, NO_ERROR].includes(created),
      created,
    )
    trial.equal('Produce is refused there', await errorOfProduce(broker), STORAGE_ERROR)
    const commits: unknown[] = []
    // About as much as a block has room for.
    for (let i = 0; i < 3; i++) commits.push(await errorOfCommit(broker))
    trial.expect('a commit is refused there', commits.includes(NOT_COORDINATOR), commits)
    const line = readFileSync(broker.logFile, 'utf8').match(/the disk of .*/)?.[0] ?? ''
    const saysAll = line.includes(this.#disk.path('data')) && /\d+ bytes left\)\. Free/.test(line)
    trial.expect('one line names the directory, what is left and what to do', saysAll, line)
    this.#disk.free()
    await this.#goesOn('a file is removed')
    await until('a commit', 10_000, async () => (await errorOfCommit(broker)) === NO_ERROR)
    trial.equal('a topic can be created again', await errorOfCreate(broker, 'newer'), NO_ERROR)
  }

  async topicDeleted(broker: Cluster): Promise<void> {
    await this.#fill(broker)
    const isGone = await reached(5000, async () => {
      const request = { topicNames: [BALLAST], timeoutMs: 30_000 }
      const reply = await ask(broker.bootstrap, 'DeleteTopics', 5, request)
      return list(reply, 'responses')[0]!['errorCode'] === NO_ERROR
    })
    this.#trial.expect('a topic can be deleted on a full disk', isGone)
    await this.#goesOn('a topic is deleted')
    this.#disk.free()
  }

  async retained(broker: Cluster): Promise<void> {
    await this.#fill(broker)
    const configs = [{ name: 'retention.ms', value: '1', configOperation: 0 }]
    const resources = [{ resourceType: 2, resourceName: AGING, configs }]
    const isAltered = await reached(5000, async () => {
      const request = { resources, validateOnly: false }
      const reply = await ask(broker.bootstrap, 'IncrementalAlterConfigs', 1, request)
      return list(reply, 'responses')[0]!['errorCode'] === NO_ERROR
    })
    this.#trial.expect('retention can be lowered on a full disk', isAltered)
    await this.#goesOn('retention let go of segments')
    this.#disk.free()
  }

  async killedWhileFull(broker: Cluster, start: () => Promise<Cluster>): Promise<Cluster> {
    await this.#fill(broker)
    await broker.kill()
    this.#disk.fill()
    const outcome = await start().catch((error: unknown) => String(error))
    const isTold = typeof outcome !== 'string' || /file system is full/.test(outcome)
    // Without its reserve, where the metadata had to take it, a start cannot write a byte.
    this.#trial.expect('after kill -9 a start on the full disk works, or says why not', isTold)
    this.#trial.figure('the start on the full disk', typeof outcome === 'string' ? 'told' : 'works')
    this.#disk.free()
    const next = typeof outcome === 'string' ? await start() : outcome
    await this.#goesOn('it was killed on a full disk and started')
    return next
  }

  async stoppedWhileFull(broker: Cluster, start: () => Promise<Cluster>): Promise<Cluster> {
    await this.#fill(broker)
    const from = performance.now()
    await broker.stop({ keep: true })
    const ms = performance.now() - from
    this.#trial.figure('ms that a stop on a full disk takes', ms.toFixed(0))
    this.#trial.bound('a stop on a full disk ends within 5 s', ms < 5000, ms)
    this.#disk.free()
    const next = await start()
    await this.#goesOn('it was stopped on a full disk and started')
    return next
  }

  /** Leaves no byte, and waits until the broker has found that out. */
  async #fill(broker: Cluster): Promise<void> {
    await until('Produce to be refused', 20_000, async () => {
      this.#disk.fill()
      return (await errorOfProduce(broker)) === STORAGE_ERROR
    })
  }

  async #goesOn(when: string): Promise<void> {
    const trial = this.#trial
    const before = acknowledged(this.#producer).length
    const size = this.#disk.bytesOf(TOPIC)
    const from = performance.now()
    const isAcknowledged = () => acknowledged(this.#producer).length > before + 1000
    const hasRoom = () => this.#disk.bytesOf(TOPIC) > size + LEFT_OVERS
    const goesOn = await reached(30_000, isAcknowledged)
    if (goesOn)
      trial.figure('ms to 1,000 more acknowledgements', Math.round(performance.now() - from))
    const isWritten = goesOn && (await reached(30_000, hasRoom))
    trial.expect(`producing goes on when ${when}`, isWritten)
  }
}

/** A tmpfs that only we see: a process holds its namespace, and is the way to it from outside. */
export class Disk {
  /** Where it is for programs that were started behind the words of `enter` (root only). */
  readonly directory: string
  readonly enter: readonly string[]
  readonly #root: string

  private constructor(holder: string, directory: string) {
    this.directory = directory
    this.enter = ['nsenter', '--mount', '--target', holder]
    this.#root = `/proc/${holder}/root${directory}`
  }

  static async mount(trial: Trial, megabytes = DISK_MEGABYTES): Promise<Disk> {
    const directory = trial.directory()
    // As root the mount needs no user namespace, which some systems forbid.
    const script =
      'unshare -m true 2>/dev/null && set -- -m "$1" || set -- -rm "$1"; ' +
      `exec unshare "$1" sh -c 'mount -t tmpfs -o size=${megabytes}m tmpfs "$1" && ` +
      `printf "{\\"event\\":\\"mounted\\",\\"pid\\":%d}\\n" $$ && exec cat' sh "$2"`
    const holder = new Child(trial, 'a tmpfs by unshare', 'sh', ['-c', script, 'sh', directory])
    const { pid } = await holder.first('mounted', 10_000)
    const disk = new Disk(String(pid), directory)
    mkdirSync(disk.path('data'))
    return disk
  }

  path(name: string): string {
    return path.join(this.#root, name)
  }

  /** Of the records of a topic. */
  bytesOf(topic: string): number {
    return logBytes(this.path('data'), topic)
  }

  /** Until not one byte more is taken. */
  fill(): void {
    const file = openSync(this.path('filler'), 'a')
    try {
      for (let size = 1 << 20; size >= 1;) {
        const written = tryWrite(file, size)
        if (written < size) size >>= 1
      }
    } finally {
      closeSync(file)
    }
  }

  free(): void {
    if (existsSync(this.path('filler'))) unlinkSync(this.path('filler'))
    const { bavail, bsize } = statfsSync(this.#root)
    if (bavail * bsize < 1 << 20) throw new Error(`only ${bavail * bsize} bytes came free`)
  }
}

function tryWrite(file: number, size: number): number {
  try {
    return writeSync(file, Buffer.alloc(size))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOSPC') return 0
    throw error
  }
}

async function createAging({ bootstrap }: Cluster): Promise<void> {
  const kept = { 'segment.bytes': '1048576', 'file.delete.delay.ms': '0' }
  const configs = Object.entries(kept).map(([name, value]) => ({ name, value }))
  const topics = [{ name: AGING, numPartitions: 1, replicationFactor: 1, configs }]
  const reply = await ask(bootstrap, 'CreateTopics', 5, { topics, timeoutMs: 30_000 })
  const { errorCode } = list(reply, 'topics')[0]!
  if (errorCode !== NO_ERROR) throw new Error(`${AGING} refused: ${String(errorCode)}`)
}

async function fillBallast(broker: Cluster, topic: string): Promise<void> {
  // Of today: nothing has had its time.
  const records = batch([{ key: 'k', value: 'v'.repeat(1_000_000) }], { baseTimestamp: Date.now() })
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }]
  for (let i = 0; i < 8; i++) {
    await ask(broker.bootstrap, 'Produce', 9, { acks: -1, timeoutMs: 30_000, topicData })
  }
}

/** Of a batch that is larger than what a last block may have room for. */
async function errorOfProduce(broker: Cluster): Promise<unknown> {
  const records = batch([{ key: 'k', value: 'v'.repeat(100_000) }])
  const topicData = [{ name: PROBED, partitionData: [{ index: 0, records }] }]
  const request = { acks: -1, timeoutMs: 30_000, topicData }
  const reply = await ask(broker.bootstrap, 'Produce', 9, request)
  return list(list(reply, 'responses')[0]!, 'partitionResponses')[0]!['errorCode']
}

async function errorOfCommit(broker: Cluster): Promise<unknown> {
  const committedMetadata = 'm'.repeat(4000)
  const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata }]
  const topics = [{ name: PROBED, partitions }]
  const request = { groupId: 'other', memberId: '', topics }
  const reply = await ask(broker.bootstrap, 'OffsetCommit', 8, request)
  return list(list(reply, 'topics')[0]!, 'partitions')[0]!['errorCode']
}

async function errorOfCreate(broker: Cluster, name: string): Promise<number> {
  const topics = [{ name, numPartitions: 1, replicationFactor: 1 }]
  const reply = await ask(broker.bootstrap, 'CreateTopics', 5, { topics, timeoutMs: 30_000 })
  return list(reply, 'topics')[0]!['errorCode'] as number
}
