// The hazard 'failed-send' rejects a write that an application makes while it processes a record.
// output-finder.ts recognizes such writes, and rejected-write.ts judges what the application does
// next. A chaos run also records them, and calm-comparison.ts then has the last word.
import { errors } from '../../../../protocol/errors.ts'
import type { ArrivedRequest } from '../../../broker/handlers/interceptor.ts'
import { maskedTopic } from '../../output/masking.ts'
import { INTERNAL_TOPIC, keyLabel } from '../../output/output-log.ts'
import type { Behavior, HazardContext, ReplyChange } from '../behavior.ts'
import { type Commit, Commits, onTransactionEnd } from '../commits.ts'
import { type HeldRange, HeldRecords } from '../held-records.ts'
import type { PartitionRead } from '../partition-read.ts'
import type { PartitionWrite } from '../partition-write.ts'
import { InputKeys } from './input-keys.ts'
import { InputReaders } from './input-readers.ts'
import { type Output, OutputFinder } from './output-finder.ts'
import { COMMIT_DELAY_MS, RecentCommits } from './recent-commits.ts'
import { RejectedWrite } from './rejected-write.ts'
import type { SendPlan } from './send-plan.ts'
import { SendRecorder } from './send-recorder.ts'

export class FailedSend implements Behavior {
  readonly #context: HazardContext
  readonly #held: HeldRecords
  readonly #recent: RecentCommits
  readonly #readers: InputReaders
  readonly #finder: OutputFinder
  /** Present in a chaos run. */
  readonly #run: { readonly plan: SendPlan; readonly recorder: SendRecorder } | undefined
  readonly #inputKeys = new InputKeys()
  readonly #triedGroups = new Set<string>()
  readonly #commits = new Commits((commit) => this.#committed(commit))
  #trials: RejectedWrite[] = []
  /** The writes that count as test input once an unspared group reads their topic. */
  #doubts: { readonly topic: string; readonly confirm: () => void }[] = []
  /** The request whose response is being observed. */
  #answering: ArrivedRequest | undefined
  readonly #delayed = new WeakSet<ArrivedRequest>()

  constructor(context: HazardContext, plan?: SendPlan) {
    this.#context = context
    this.#held = new HeldRecords(context.cluster)
    this.#recent = new RecentCommits(context.cluster)
    this.#readers = new InputReaders(context)
    this.#finder = new OutputFinder(context, this.#held, this.#recent)
    this.#run = plan && { plan, recorder: new SendRecorder(context.cluster, this.#held) }
  }

  /** A reset moves the offsets of groups, so later commits prove nothing. */
  end(): void {
    this.#trials = []
    this.#run?.recorder.end()
  }

  fetched({ connection }: ArrivedRequest): void {
    const groups = this.#readers.groupsOn(connection)
    for (const trial of this.#trials) trial.fetched(groups, this.#context.cluster.now())
  }

  served(read: PartitionRead): void {
    const context = this.#context
    if (context.sparesClient(read)) return
    const groups = context.cluster.members.groupsOf(read).filter((one) => context.selectsGroup(one))
    if (groups.length > 0) {
      for (const { topic, confirm } of this.#doubts) if (topic === read.topic) confirm()
      this.#doubts = this.#doubts.filter(({ topic }) => topic !== read.topic)
    }
    if (read.isEmpty) return
    this.#readers.add(read)
    if (context.selectsReader(read)) this.#finder.wasRead(read.topic)
    const { shareGroup } = read.source
    if (shareGroup !== undefined) return context.skipShareGroup(shareGroup, 'which has no commits')
    for (const group of groups) {
      const records = read.visibleRecords()
      for (const record of records) this.#inputKeys.add(record)
      const { fresh, again } = this.#held.deliver(group, read)
      if (again > 0)
        for (const one of [...this.#trials, this.#run?.recorder]) one?.redelivered(group, read)
      for (const trial of this.#trials) trial.delivered(group, read.topic, fresh)
      if (fresh > 0) this.#run?.recorder.delivered(group, records.slice(-fresh))
    }
  }

  request(arrived: ArrivedRequest): ReplyChange | undefined {
    const { name } = arrived.api
    const { groupId = '', memberEpoch = 0 } = arrived.request as {
      readonly groupId?: string
      readonly memberEpoch?: number
    }
    const isLeaving = name === 'LeaveGroup' || (name.endsWith('Heartbeat') && memberEpoch < 0)
    if (isLeaving && this.#context.cluster.members.inGroup(groupId).length === 0) {
      this.#held.release(groupId)
      for (const trial of this.#trials) trial.left(groupId)
      this.#run?.recorder.left(groupId)
    }
    const end = onTransactionEnd(arrived, (id, isCommitted) => {
      for (const trial of this.#trials) trial.transactionEnded(id, isCommitted)
      this.#run?.recorder.writes.transactionEnded(id, isCommitted)
    })
    const commit = this.#commits.observe(arrived)
    if (commit === undefined) return undefined
    return (reply) => {
      this.#answering = arrived
      return commit(end ? end(reply) : reply)
    }
  }

  delayMs(arrived: ArrivedRequest): number {
    return this.#delayed.has(arrived) ? COMMIT_DELAY_MS : 0
  }

  write(write: PartitionWrite): void {
    if (INTERNAL_TOPIC.test(write.topic) || write.rejection !== undefined) return
    this.#trials = this.#trials.filter((trial) => !trial.isFinal)
    if (!this.#context.sparesClient(write)) {
      for (const trial of this.#trials) trial.written(write)
      this.#run?.recorder.written(write)
    }
    const output = this.#finder.find(write)
    if (!output || this.#context.cluster.isEnding() || !write.batch()?.recordCount) return
    if (this.#run === undefined) this.#rejectOncePerGroup(output)
    else this.#followPlan(output, this.#run.plan, this.#run.recorder)
  }

  #committed(commit: Commit): void {
    const request = this.#answering!
    const mayDelay = this.#run?.plan.isDone === false && request.api.name === 'OffsetCommit'
    if (this.#recent.add(commit, this.#held.all(), mayDelay)) this.#delayed.add(request)
    this.#held.commit(commit)
    for (const trial of this.#trials) trial.committed(commit)
    this.#run?.recorder.committed(commit)
  }

  #rejectOncePerGroup(output: Output): void {
    const { write, inputs, held, doubt } = output
    // The write may be the dead letter of a group whose send has failed.
    const busy = this.#trials.flatMap((trial) => trial.groups)
    if (held.some(({ group }) => busy.includes(group))) return
    const input = inputs.find(({ group }) => !this.#triedGroups.has(group))
    if (input === undefined || !this.#context.hasRoom(this.#triedGroups)) return
    this.#triedGroups.add(input.group)
    const trial = this.#reject(output, input)
    // A test that adds this hazard expects an output, and often reads it afterwards.
    if (doubt !== undefined && maskedTopic(write.topic) === maskedTopic(input.topic)) {
      this.#doubts.push({ topic: write.topic, confirm: () => trial.withdraw() })
    }
  }

  #followPlan(output: Output, plan: SendPlan, recorder: SendRecorder): void {
    const { write, doubt } = output
    const chosen = plan.choose(output)
    const recording = chosen && recorder.start(output, chosen.input, chosen.index)
    if (!chosen || !recording) return
    plan.recordings.push(recording)
    if (this.#readers.hasUngrouped(chosen.input.topic)) recording.hasUngroupedReader = true
    const trial = plan.setup.observed ? undefined : this.#reject(output, chosen.input)
    if (trial !== undefined) recording.rejectedAt = trial.time
    if (doubt === undefined) return
    const confirm = (): void => {
      recording.doubt = doubt
      trial?.withdraw()
    }
    this.#doubts.push({ topic: write.topic, confirm })
  }

  #reject({ write, held, commits, isProducerShared }: Output, input: HeldRange): RejectedWrite {
    const records = write.records()
    write.rejection = errors.INVALID_RECORD
    const { group, topic, partition, offset } = input
    const rejected = {
      topic: write.topic,
      partition: write.partition,
      records: records.length,
      key: keyLabel(records[0]?.key ?? null),
    }
    const about = { group, topic, partition, offset, clientId: write.clientId }
    const event = this.#context.fire({ ...about, rejected, outcome: 'undecided' })
    const { members } = this.#context.cluster
    const isInput = (name: string): boolean =>
      held.some((one) => members.topicsOf(one.group).has(name))
    const trial = new RejectedWrite(event, write, held, {
      isInput,
      keys: this.#inputKeys,
      isProducerShared,
      hasUngroupedReader: this.#readers.hasUngrouped(topic),
      now: this.#context.cluster.now(),
    })
    for (const commit of commits) trial.committed(commit)
    this.#trials.push(trial)
    return trial
  }
}
