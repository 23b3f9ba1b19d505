// Asserts that each reason in the lab's narration is true. It collects the evidence that the
// conditions in story-conditions.ts need: earlier metadata, and the messages on the network.
import assert from 'node:assert'
import type { LabEvent } from '../../../src/addons/lab/events.ts'
import { type Lab, NODES } from '../../../src/addons/lab/lab.ts'
import { rowsIn } from '../../../src/addons/lab/record-rows.ts'
import { momentsOf } from '../../../src/addons/lab/story.ts'
import type { Change, ClientRow, Message, TableName } from '../../../src/addons/lab/tables.ts'
import { bytesOf } from '../../../src/simulation/checks/history.ts'
import { CONDITIONS, GIVES_REASON } from './story-conditions.ts'

export class StoryChecker {
  readonly lab: Lab
  readonly story: string[] = []
  event!: LabEvent
  /** The committed metadata before the event. */
  imageBefore
  /** The Raft state of each node before the event, or before the node went down. */
  quorumsBefore
  /** The nodes that had an unflushed batch in an active segment before the event. */
  unflushedBefore: number[] = []
  /** The messages that have left the network, with the time at which they did. */
  readonly messages: (Message & { at: number; event: number })[] = []
  /** The values that each group's applications have processed. */
  readonly processed: { group: string | null; value: string }[] = []
  /** Each time that an application has polled or finished a record. */
  readonly work: unknown[] = []
  readonly filledDisks = new Set<number>()

  constructor(lab: Lab) {
    this.lab = lab
    this.#remember()
  }

  /** Returns the sentences of the event. Call it for every event, before the next one runs. */
  check(event: LabEvent): string[] {
    this.event = event
    if (event.act?.do === 'fill') this.filledDisks.add(event.act.node)
    for (const { before, after } of this.changes('messages')) {
      if (after === undefined) this.messages.push({ ...before!, at: event.at, event: event.number })
    }
    for (const { before, after } of this.changes('clients')) {
      if (after?.seen.length && after.seen !== before?.seen)
        this.processed.push({ group: after.group, value: after.seen.at(-1)! })
    }
    for (const change of this.changes('work')) this.work.push({ ...change, at: event.at })
    const moments = momentsOf(event, this.lab.view)
    for (const { text, tone } of moments) if (tone !== 'act') this.assertTrue(text)
    this.#remember()
    return moments.map(({ text }) => text)
  }

  assertTrue(text: string): void {
    this.story.push(text)
    const conditions = CONDITIONS.filter(([form]) => form.test(text))
    assert(conditions.length > 0 || !GIVES_REASON.test(text), `No condition for: ${text}`)
    for (const [form, holds] of conditions) {
      const values = form.exec(text)!.slice(1)
      const typed = values.map((value) => (/^\d+$/.test(value) ? Number(value) : value))
      assert(holds(this, ...typed), `False at ${this.event.at} ms: ${text} (${form})`)
    }
  }

  changes<Name extends TableName>(table: Name) {
    return this.event.changes.filter((change) => change.table === table) as Change<Name>[]
  }

  node(id: number) {
    return this.lab.cluster.node(id)
  }

  quorum(id: number) {
    return this.node(id)?.parts?.quorum.raft?.quorum
  }

  partition(name: string, image = this.lab.cluster.metadata!) {
    const [, topic, index] = /^(.+)-(\d+)$/.exec(name)!
    return image.topicsByName.get(topic!)!.partitions[Number(index)]!
  }

  replica(id: number, name: string) {
    return [...(this.node(id)?.parts?.partitions.opened() ?? [])].find((one) => one.name === name)
  }

  /** Reads a replica's log from its broker. */
  records(id: number, name: string) {
    const { log } = this.replica(id, name)!
    return [...log.segments()].flatMap(({ baseOffset }) => {
      const from = Math.max(baseOffset, log.logStartOffset)
      const slice = log.read(from, 1 << 24, { minOneMessage: true })
      if (slice === 'OFFSET_OUT_OF_RANGE') return []
      return rowsIn(bytesOf(slice), 'clients').map(({ offset, row }) => ({ ...row, offset }))
    })
  }

  client(name: string): ClientRow & { id: number } {
    const [id, row] = [...this.lab.view.clients].findLast(([, one]) => one.name === name)!
    return { ...row, id: Number(id) }
  }

  /** Returns the body of the latest request or response of a client. */
  lastBody(name: string, api: string, isRequest: boolean) {
    const { id } = this.client(name)
    const found = this.messages.findLast(
      (one) => one.api === api && (isRequest ? one.from : one.to) === id,
    )
    return found && this.lab.decode(found.id)?.body
  }

  #remember(): void {
    this.imageBefore = this.lab.cluster.metadata
    this.unflushedBefore = NODES.filter((id) =>
      [...(this.node(id)?.parts?.partitions.opened() ?? [])].some(({ topic, log }) => {
        if (topic.startsWith('__') || log.state !== 'open') return false
        const { hasUnsyncedBytes, baseOffset } = log.segments().active()
        return hasUnsyncedBytes && log.logEndOffset > Math.max(baseOffset, log.recoveryPoint)
      }),
    )
    this.quorumsBefore = new Map(
      NODES.map((id) => [id, this.quorum(id) ?? this.quorumsBefore?.get(id)]),
    )
  }
}
