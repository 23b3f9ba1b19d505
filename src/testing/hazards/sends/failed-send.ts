// The hazard 'failed-send' rejects a write that an application makes while it processes a record.
// output-finder.ts recognizes such writes, send-recorder.ts records what the clients do next, and
// send-verdict.ts judges that. A chaos run judges it again, together with the calm round.
import { errors } from '../../../../protocol/errors.ts'
import { isStreamsTopic } from '../../../../protocol/streams-topics.ts'
import type { ArrivedRequest } from '../../../broker/handlers/dispatch/interceptor.ts'
import { maskedTopic } from '../../records/masking.ts'
import { keyLabel } from '../output/output-log.ts'
import type { Behavior, HazardContext, ResponseChange } from '../behavior.ts'
import { type Commit, Commits, onTransactionEnd } from '../commits.ts'
import { type HeldRange, HeldRecords } from '../held-records.ts'
import type { PartitionRead } from '../partition-read.ts'
import type { PartitionWrite } from '../partition-write.ts'
import { InputReaders } from './input-readers.ts'
import type { OpenRecording } from './open-recording.ts'
import { type Output, OutputFinder } from './output-finder.ts'
import { COMMIT_DELAY_MS, RecentCommits } from './recent-commits.ts'
import type { SendPlan } from './send-plan.ts'
import { SendRecorder } from './send-recorder.ts'
import { judgeSend } from './send-verdict.ts'

export class FailedSend implements Behavior {
  readonly #context: HazardContext
  readonly #heldRecords: HeldRecords
  readonly #recentCommits: RecentCommits
  readonly #readers: InputReaders
  readonly #finder: OutputFinder
  readonly #recorder: SendRecorder
  /** Present in a chaos run. */
  readonly #plan: SendPlan | undefined
  /** The indexes of the plan's outputs that this cluster has recorded. */
  readonly #recordedOutputs = new Set<number>()
  readonly #triedGroups = new Set<string>()
  readonly #commits = new Commits((commit) => this.#onCommit(commit))
  /** The rejected writes whose groups may still be reacting. */
  #trials: OpenRecording[] = []
  /** The writes that count as test input once an unspared group reads their topic. */
  #possibleTestInputs: { readonly topic: string; readonly confirm: () => void }[] = []
  /** The request whose response is being observed. */
  #currentRequest: ArrivedRequest | undefined
  readonly #delayedRequests = new WeakSet<ArrivedRequest>()

  constructor(context: HazardContext, plan?: SendPlan) {
    this.#context = context
    this.#heldRecords = new HeldRecords(context.cluster)
    this.#recentCommits = new RecentCommits(context.cluster)
    this.#readers = new InputReaders(context)
    this.#finder = new OutputFinder(context, this.#heldRecords, this.#recentCommits)
    this.#recorder = new SendRecorder(context.cluster, this.#heldRecords)
    this.#plan = plan
  }

  /** A reset moves the offsets of groups, so later commits prove nothing. */
  end(): void {
    this.#trials = []
    this.#recorder.end()
  }

  fetched({ connection }: ArrivedRequest): void {
    this.#recorder.fetched(this.#readers.groupsOn(connection))
  }

  served(read: PartitionRead): void {
    const context = this.#context
    if (context.sparesClient(read)) return
    const groups = context.cluster.members.groupsOf(read).filter((one) => context.selectsGroup(one))
    if (groups.length > 0) {
      for (const { topic, confirm } of this.#possibleTestInputs) if (topic === read.topic) confirm()
      this.#possibleTestInputs = this.#possibleTestInputs.filter(
        ({ topic }) => topic !== read.topic,
      )
    }
    if (read.isEmpty) return
    this.#readers.add(read)
    if (context.selectsReader(read)) this.#finder.wasRead(read.topic)
    const { shareGroup } = read.source
    if (shareGroup !== undefined) return context.skipShareGroup(shareGroup, 'which has no commits')
    for (const group of groups) {
      const { fresh, again } = this.#heldRecords.deliver(group, read)
      if (fresh + again > 0)
        this.#recorder.delivered(group, read, read.visibleRecords().slice(again))
    }
  }

  request(arrived: ArrivedRequest): ResponseChange | undefined {
    const { apiName: name } = arrived
    const { memberEpoch = 0 } = arrived.request
    const groupId = arrived.request.groupId ?? ''
    const isLeaving = name === 'LeaveGroup' || (name.endsWith('Heartbeat') && memberEpoch < 0)
    if (isLeaving && this.#context.cluster.members.inGroup(groupId).length === 0) {
      this.#heldRecords.release(groupId)
      this.#recorder.left(groupId)
    }
    const end = onTransactionEnd(arrived, (id, isCommitted) =>
      this.#recorder.transactionEnded(id, isCommitted),
    )
    const commit = this.#commits.observe(arrived)
    if (commit === undefined) return undefined
    return (response) => {
      this.#currentRequest = arrived
      return commit(end ? end(response) : response)
    }
  }

  delayMs(arrived: ArrivedRequest): number {
    return this.#delayedRequests.has(arrived) ? COMMIT_DELAY_MS : 0
  }

  write(write: PartitionWrite): void {
    if (isStreamsTopic(write.topic) || write.rejection !== undefined) return
    this.#recorder.written(write, this.#context.sparesClient(write))
    const output = this.#finder.find(write)
    if (!output || this.#context.cluster.isEnding() || !write.batch()?.recordCount) return
    if (this.#plan === undefined) this.#rejectOncePerGroup(output)
    else this.#followPlan(output, this.#plan)
  }

  #onCommit(commit: Commit): void {
    const request = this.#currentRequest!
    const mayDelay = this.#plan?.isDone === false && request.apiName === 'OffsetCommit'
    if (this.#recentCommits.add(commit, this.#heldRecords.all(), mayDelay))
      this.#delayedRequests.add(request)
    this.#heldRecords.commit(commit)
    this.#recorder.committed(commit)
  }

  #rejectOncePerGroup(output: Output): void {
    const { write, inputs, held } = output
    this.#trials = this.#trials.filter(({ isClosed }) => !isClosed)
    // The write may be the dead letter of a group whose send has failed.
    const busy = this.#trials
      .flatMap(({ recording }) => recording.writers)
      .filter(({ commit, periods }) => (commit?.period ?? Infinity) >= periods.length - 1)
    if (held.some(({ group }) => busy.some((one) => one.group === group))) return
    const input = inputs.find(({ group }) => !this.#triedGroups.has(group))
    if (input === undefined || !this.#context.hasRoom(this.#triedGroups)) return
    const open = this.#record(output, input, 0)
    for (const { group } of [input, open.recording.writers[0]!]) this.#triedGroups.add(group)
    this.#trials.push(open)
    this.#reject(write, open)
    // A test that adds this hazard expects an output, and often reads it afterwards.
    if (maskedTopic(write.topic) === maskedTopic(input.topic))
      this.#watchPossibleTestInput(output, open)
  }

  #followPlan(output: Output, plan: SendPlan): void {
    const chosen = plan.choose(output)
    if (chosen === undefined || this.#recordedOutputs.has(chosen.index)) return
    this.#recordedOutputs.add(chosen.index)
    const open = this.#record(output, chosen.input, chosen.index)
    plan.recordings.push(open.recording)
    if (plan.setup.observed === undefined) this.#reject(output.write, open)
    this.#watchPossibleTestInput(output, open)
  }

  #record(output: Output, input: HeldRange, index: number): OpenRecording {
    return this.#recorder.start(output, input, index, this.#readers.hasUngrouped(input.topic))
  }

  #watchPossibleTestInput({ write, doubt }: Output, open: OpenRecording): void {
    if (doubt === undefined) return
    const confirm = (): void => {
      open.recording.doubt = doubt
      open.onChange?.()
    }
    this.#possibleTestInputs.push({ topic: write.topic, confirm })
  }

  #reject(write: PartitionWrite, open: OpenRecording): void {
    const records = write.records()
    write.rejection = errors.INVALID_RECORD
    const rejected = {
      topic: write.topic,
      partition: write.partition,
      records: records.length,
      key: keyLabel(records[0]?.key ?? null),
    }
    const { recording } = open
    const event = this.#context.fire({
      clientId: write.clientId,
      rejected,
      ...judgeSend(recording),
    })
    recording.rejectedAt = event.time
    open.onChange = () => {
      delete event.deadLetterTopic
      delete event.isCommitted
      delete event.hasConsumerLeft
      delete event.mayHaveNoInput
      Object.assign(event, judgeSend(recording))
      // A chaos run needs the rest of the test for its comparison.
      const isSaved = event.outcome === 'resent' || event.outcome === 'dead-lettered'
      if (isSaved && this.#plan === undefined) open.isClosed = true
    }
  }
}
