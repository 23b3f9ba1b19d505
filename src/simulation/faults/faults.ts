// Injects random faults into a simulated cluster: process and link outages (outages.ts), power
// losses, and full or failing disks. Each fault ends automatically after a while.
//
// Power losses need special care. As in Apache Kafka, replicas acknowledge records before syncing
// them, so a record is safe only as long as one replica that has it keeps its page cache. A power
// loss therefore discards unsynced partition records only when the cluster is required to survive
// that. All replicas must be in sync and undisturbed for a while, and no other fault starts until
// the metadata has removed the node from the ISRs. Any other power loss discards only unsynced
// metadata (votes, epochs, records and snapshots), which the quorum must survive at any time, even
// on all nodes at once.
//
// A node that is allowed to lose records may instead restart with an empty data disk. This can
// happen at the worst possible moment (replaced-disk.ts), or together with the loss of its
// directory id (lost-directory.ts).
//
// Topics with flush.messages=1 sync records before acknowledging them, so any power loss may
// discard their unsynced records.
import { randomBelow, type Random, randomOf } from '../../../base/random.ts'
import type { Survival } from '../../../storage/fs/memory-fs.ts'
import { METADATA_DIRECTORY } from '../../broker/controller/format.ts'
import { RESOURCE_TOPIC } from '../../broker/controller/image.ts'
import type { Cluster } from '../cluster.ts'
import { findPair, loseDirectory, type ReplicaPair } from './lost-directory.ts'
import { durationOf, type Fault, Outages } from './outages.ts'
import { findReplacementTarget, type DiskReplacementTarget, replaceDisk } from './replaced-disk.ts'

const QUIET_MS = 3000
/**
 * A step of a multi-step fault waits at most this long for its condition and then continues anyway.
 */
const MAX_STEP_MS = 2000
/** A longer limit, for steps that must complete for the following steps to be safe. */
const MAX_SAFE_STEP_MS = 30_000
const RESCUE_MS = 1000
const STEP_POLL_MS = 10
const SURVIVALS: readonly Survival[] = ['synced', 'torn', 'written']

export interface FaultsOptions {
  readonly cluster: Cluster
  readonly seed: number
  readonly nodes: readonly number[]
  readonly note: (line: string) => void
  /** Called when a write or sync of this file has failed for a reason other than a full disk. */
  readonly diskFailed: (node: number, path: string) => void
  readonly started: (node: number) => void
  /**
   * Suspends the writes of the topic owners (topic-owner.ts) until `release` is called. Returns
   * true if none of their operations is in flight.
   */
  readonly hold: () => boolean
  readonly release: () => void
  /** Runs `run` when the next write to the topic with flush.messages=1 is acknowledged. */
  readonly afterWrite: (run: () => void) => void
  /** Requests an unclean leader election for partitions that have no in-sync replica available. */
  readonly electAny: () => void
  /** Each node's second log directory, which does not hold the metadata log. */
  readonly secondDirectory?: string | undefined
  /**
   * Used with dynamic voters to replace a killed node's entire disk. Returns false, and keeps the
   * old disk, if the quorum needs it.
   */
  readonly replaceDisk?: (node: number) => boolean
}

interface MultiStepFault {
  readonly steps: Generator<() => boolean, void>
  readonly nodes: readonly number[]
  /** The timeout for each step. */
  readonly maxMs: number
}

export class Faults {
  readonly #options: FaultsOptions
  readonly #outages: Outages
  readonly #affectedNodes: Set<number>
  /**
   * The node that has lost unsynced records. Until the metadata reflects that, only the other
   * replicas have those records.
   */
  #nodeWithDataLoss: { readonly node: number; readonly brokerEpoch: number } | undefined
  /** Whether a multi-step fault is running. No other fault starts until it ends. */
  #isMultiStepRunning = false
  #isRescuing = false
  #isFinished = false
  /**
   * Each fault has its own random number generator, so that the course of one fault does not affect
   * later ones.
   */
  #random: Random
  #count = 0

  constructor(options: FaultsOptions) {
    this.#options = options
    this.#outages = new Outages(options)
    this.#affectedNodes = this.#outages.hit
    this.#random = this.#nextRandom()
    this.#schedule()
    this.#supervise()
  }

  /** Ends all faults immediately and stops injecting new ones. */
  heal(): void {
    this.#isFinished = true
    this.#outages.heal()
  }

  /**
   * Returns whether partitions may be reassigned. This requires that no node has lost records that
   * the metadata still relies on, and that no unclean election is pending. As in Apache Kafka, such
   * an election could choose a replica that is still being added.
   */
  mayMove(): boolean {
    return !this.#isRescuing && this.#mayInjectFault()
  }

  /** Restarts the quiet period, so that no node loses records for a while. */
  disturb(): void {
    this.#outages.disturb()
  }

  #nextRandom(): Random {
    return randomOf(this.#options.seed, `fault ${++this.#count}`)
  }

  #schedule(): void {
    const { clock } = this.#options.cluster
    const random = this.#nextRandom()
    // Faults usually occur one at a time, but sometimes overlap.
    const waitMs =
      randomBelow(random, 3) === 0 ? randomBelow(random, 500) : randomBelow(random, 9000)
    clock.at(clock.monotonic() + waitMs, () => {
      if (this.#isFinished) return
      this.#random = random
      if (this.#mayInjectFault()) this.#startFault()
      this.#schedule()
    })
  }

  /** Restarts failed processes, as systemd would. */
  #supervise(): void {
    const { cluster, nodes } = this.#options
    cluster.clock.at(cluster.clock.monotonic() + 1000, () => {
      for (const node of nodes) {
        if (cluster.node(node)?.state === 'failed' && !this.#affectedNodes.has(node))
          this.#outages.boot(node)
      }
      this.#supervise()
    })
  }

  #mayInjectFault(): boolean {
    if (this.#isMultiStepRunning) return false
    if (this.#nodeWithDataLoss === undefined) return true
    const { node, brokerEpoch } = this.#nodeWithDataLoss
    const { cluster } = this.#options
    const isOut = cluster.partitions().every(({ isr }) => !isr.includes(node))
    if (!isOut && cluster.brokerEpoch(node) === brokerEpoch) return false
    this.#nodeWithDataLoss = undefined
    return true
  }

  /** Returns whether all replicas are in sync and no fault has occurred for a while. */
  #isCalm(): boolean {
    const { cluster, nodes } = this.#options
    return (
      cluster.clock.monotonic() - this.#outages.calmSince > QUIET_MS &&
      nodes.every((id) => this.#affectedNodes.has(id) || cluster.node(id)?.state === 'running') &&
      cluster.partitions().every(({ isr, replicas }) => isr.length === replicas.length)
    )
  }

  #startFault(): void {
    const { cluster, nodes } = this.#options
    const random = this.#random
    const { secondDirectory } = this.#options
    if (secondDirectory !== undefined && randomBelow(random, 4) === 0) {
      return this.#breakDirectory(nodes[randomBelow(random, nodes.length)]!, secondDirectory)
    }
    const played = randomBelow(random, 12)
    if (this.#isCalm() && played < 3) {
      const pair = played > 0 ? findPair(cluster, random) : undefined
      if (pair !== undefined) return this.#loseDirectory(pair)
      const place = findReplacementTarget(cluster, random, nodes)
      if (place !== undefined) return this.#replaceDisk(place)
    }
    const node = nodes[randomBelow(random, nodes.length)]!
    const other =
      nodes[(nodes.indexOf(node) + 1 + randomBelow(random, nodes.length - 1)) % nodes.length]!
    const kind = randomBelow(random, 21)
    if (kind < 4) this.#outages.kill(node, random)
    else if (kind < 7) this.#losePower(node)
    else if (kind < 10) this.#outages.pause(node, random)
    else if (kind < 12) this.#outages.stop(node, random)
    else if (kind < 14) this.#outages.cut([[node, other]], random)
    else if (kind < 16) this.#outages.isolate(node, random)
    else if (kind < 17) this.#outages.delay(node, random)
    else if (kind < 19) this.#fillDisk(node)
    else if (kind < 20) this.#breakDisk(node)
    else this.#losePowerEverywhere()
  }

  /**
   * Cuts the power on all nodes right after an acknowledgement, which exposes replicas that
   * acknowledged without syncing.
   */
  #losePowerEverywhere(): void {
    const { cluster, nodes, afterWrite } = this.#options
    const random = this.#random
    afterWrite(() =>
      cluster.clock.at(cluster.clock.monotonic(), () => {
        if (this.#isFinished || !this.#mayInjectFault()) return
        this.#random = random
        for (const node of nodes) this.#losePower(node, false)
      }),
    )
  }

  #losePower(node: number, mayForget = true): void {
    if (!this.#outages.hits(node)) return
    const { cluster } = this.#options
    const random = this.#random
    const isCalm = mayForget && this.#affectedNodes.size === 1 && this.#isCalm()
    if (isCalm) this.#recordDataLoss(node)
    const choices = new Map<string, Survival>()
    const choose = (key: string): Survival => {
      const chosen = choices.get(key) ?? SURVIVALS[randomBelow(random, SURVIVALS.length)]!
      choices.set(key, chosen)
      return chosen
    }
    cluster.killNow(node, (path) => {
      if (path === '') return 'written'
      const [, , partition, file] = path.split('/')
      if (partition === METADATA_DIRECTORY) return choose(file === undefined ? path : file)
      // Choose once per partition. Losing data from one segment but not the next would leave a hole
      // in the log, as in Apache Kafka.
      return isCalm || this.#isSynced(partition) ? choose(partition ?? '') : 'written'
    })
    const isReplaced = isCalm && randomBelow(random, 3) === 0
    if (isReplaced) this.#emptyDisk(node)
    const unsynced = isCalm ? 'unsynced records and metadata' : 'unsynced metadata'
    const lost = isReplaced ? 'its data disk' : unsynced
    this.#outages.bootAfter(
      `node ${node} loses power and ${lost}`,
      node,
      durationOf(this.#random, 12_000),
    )
  }

  /** Returns whether the partition's topic has flush.messages=1. */
  #isSynced(partition = ''): boolean {
    const topic = partition.slice(0, partition.lastIndexOf('-'))
    const configs = this.#options.cluster.metadata?.config(RESOURCE_TOPIC, topic)
    return configs?.get('flush.messages') === '1'
  }

  #loseDirectory(pair: ReplicaPair): void {
    const { cluster, note, hold } = this.#options
    const { first, last, partition } = pair
    note(
      `nodes ${first} and ${last} go down, and node ${last}, the last in-sync replica of ` +
        `${partition}, gets a new disk`,
    )
    const replaceDisk = (node: number): void => {
      const { replaceDisk: ofVoter } = this.#options
      if (ofVoter === undefined) cluster.replaceDisk(node)
      if (ofVoter === undefined || ofVoter(node)) {
        this.#recordDataLoss(node)
        note(`node ${node} has a new disk`)
      }
      this.#electUncleanLeaders()
    }
    const boot = (node: number): void => this.#outages.start(node)
    const steps = loseDirectory(pair, { cluster, hold, boot, replaceDisk })
    this.#startMultiStep('directory replacement', {
      steps,
      nodes: [first, last],
      maxMs: MAX_SAFE_STEP_MS,
    })
  }

  /**
   * Triggers unclean elections until every partition has a leader. A partition that has lost its
   * last in-sync replica does not get one automatically.
   */
  #electUncleanLeaders(): void {
    const { cluster, nodes, electAny, release } = this.#options
    const { clock } = cluster
    this.#isRescuing = true
    clock.at(clock.monotonic() + RESCUE_MS, () => {
      const isServing = nodes.every((id) => cluster.metadata?.brokers.get(id)?.fenced === false)
      const isLed = cluster.partitions().every(({ leader }) => leader >= 0)
      if (isServing && isLed && !this.#isMultiStepRunning) {
        this.#isRescuing = false
        return release()
      }
      // Wait until all replicas are available before an unclean election, because an empty replica
      // should be the last choice.
      if (isServing && !isLed && nodes.every((id) => this.#isHealthy(id))) {
        for (const id of nodes) this.#affectedNodes.add(id)
        electAny()
        clock.at(clock.monotonic() + RESCUE_MS, () => {
          for (const id of nodes) this.#affectedNodes.delete(id)
        })
      }
      this.#electUncleanLeaders()
    })
  }

  /**
   * Returns whether the node has no active fault and the controller sees all its log directories
   * online.
   */
  #isHealthy(id: number): boolean {
    const { cluster, secondDirectory } = this.#options
    const directories = cluster.metadata?.brokers.get(id)?.directories.length
    return !this.#affectedNodes.has(id) && (secondDirectory === undefined || directories === 2)
  }

  #replaceDisk(place: DiskReplacementTarget): void {
    const { cluster, note } = this.#options
    const random = this.#random
    const { topic, index, leader, controller, replica } = place
    const partition = `${topic}-${index}`
    const description = `node ${leader} asks controller ${controller} to add it to the ISR of ${partition}`
    note(`node ${replica} gets a new disk while ${description}`)
    const boot = (node: number): void => this.#outages.start(node)
    const emptyDisk = (node: number): void => this.#emptyDisk(node)
    const steps = replaceDisk(place, { cluster, random, boot, emptyDisk })
    this.#startMultiStep('disk replacement', { steps, nodes: [replica], maxMs: MAX_STEP_MS })
  }

  #startMultiStep(what: string, played: MultiStepFault): void {
    const { note } = this.#options
    const { steps, nodes } = played
    this.#isMultiStepRunning = true
    for (const node of nodes) this.#affectedNodes.add(node)
    const fault = this.#outages.begin(() => {
      steps.return()
      for (const node of nodes) this.#affectedNodes.delete(node)
      this.#isMultiStepRunning = false
      note(`fault ended: ${what} on node ${nodes.at(-1)}`)
    })
    this.#runNextStep(fault, played)
  }

  #emptyDisk(node: number): void {
    this.#recordDataLoss(node)
    if (this.#options.replaceDisk?.(node) !== true) this.#options.cluster.emptyDisk(node)
  }

  #recordDataLoss(node: number): void {
    this.#nodeWithDataLoss = { node, brokerEpoch: this.#options.cluster.brokerEpoch(node) }
  }

  #runNextStep(fault: Fault, played: MultiStepFault): void {
    const { clock } = this.#options.cluster
    const step = played.steps.next()
    if (step.done === true) return fault.end()
    const until = clock.monotonic() + played.maxMs
    const look = (): void => {
      if (fault.isOver()) return
      if (step.value() || clock.monotonic() >= until) this.#runNextStep(fault, played)
      else clock.at(clock.monotonic() + STEP_POLL_MS, look)
    }
    look()
  }

  #fillDisk(node: number): void {
    const { cluster } = this.#options
    const found = cluster.node(node)
    if (found === undefined || !this.#outages.hits(node)) return
    const { files } = found
    found.wellSince = Infinity
    files.decide(({ kind }) =>
      kind === 'write' || kind === 'mkdir' ? { kind: 'fail', code: 'ENOSPC' } : undefined,
    )
    this.#outages.until(
      `the disk of node ${node} is full`,
      durationOf(this.#random, 10_000),
      () => {
        files.decide(() => undefined)
        if (found.state === 'running') found.wellSince = cluster.clock.monotonic()
        this.#affectedNodes.delete(node)
      },
    )
  }

  /**
   * Makes every operation in a log directory fail, sometimes across one restart. The directory
   * works again after the final restart.
   */
  #breakDirectory(node: number, directory: string): void {
    const { cluster } = this.#options
    const { clock } = cluster
    if (!this.#outages.hits(node)) return
    const breakIt = (): void => {
      const found = cluster.node(node)!
      found.wellSince = Infinity
      found.files.decide(({ path }) =>
        `${path}/`.startsWith(`${directory}/`) ? { kind: 'fail', code: 'EIO' } : undefined,
      )
    }
    const ms = 500 + randomBelow(this.#random, 12_000)
    const restartMs = randomBelow(this.#random, 2 * ms)
    let isOver = false
    breakIt()
    clock.at(clock.monotonic() + restartMs, () => {
      if (isOver) return
      if (cluster.node(node) !== undefined) cluster.killNow(node)
      this.#outages.start(node)
      breakIt()
    })
    this.#outages.until(`directory ${directory} of node ${node} fails`, ms, () => {
      isOver = true
      this.#outages.boot(node)
    })
  }

  /**
   * Makes a single write or sync fail. Anything that goes offline as a result recovers at the next
   * restart.
   */
  #breakDisk(node: number): void {
    const { cluster, diskFailed } = this.#options
    const random = this.#random
    const found = cluster.node(node)
    if (found === undefined || !this.#outages.hits(node)) return
    const { files } = found
    found.wellSince = Infinity
    let left = randomBelow(random, 20)
    let isDone = false
    files.decide(({ kind, path }) => {
      if (isDone || (kind !== 'write' && kind !== 'sync') || left-- > 0) return undefined
      isDone = true
      // A broker learns that a sync has failed only when the slow disk responds.
      const reportedAt = cluster.clock.monotonic() + (kind === 'sync' ? cluster.syncMs(node) : 0)
      const report = (): void => {
        if (cluster.node(node) === found) diskFailed(node, path)
      }
      // Schedule twice, to run after the disk's response, which is due at the same time but is not
      // queued yet.
      cluster.clock.at(reportedAt, () => cluster.clock.at(reportedAt, report))
      return { kind: 'fail', code: 'EIO' }
    })
    this.#outages.until(
      `the disk of node ${node} fails once`,
      500 + durationOf(this.#random, 10_000),
      () => {
        if (cluster.node(node) !== undefined) cluster.killNow(node)
        this.#outages.boot(node)
      },
    )
  }
}
