// A model of an idempotent or transactional producer. It mostly follows the protocol, but it also
// loses responses, delays and repeats requests, skips steps, and uses old epochs and sequences.
import { errors } from '../../../../protocol/errors.ts'
import { batch } from '../batch.ts'
import type { Message } from '../codec.ts'
import { pick } from '../pick.ts'
import { produceRequest, type Topic } from '../steps.ts'
import { DAY_MS, RECORD_TIME, TIMEOUT_MS } from './config.ts'
import type { Dice } from './dice.ts'
import type { ApiName, Call, Response, Session } from './session.ts'

interface Identity {
  readonly producerId: number
  readonly producerEpoch: number
}

const NO_IDENTITY: Identity = { producerId: -1, producerEpoch: -1 }
const TRANSACTIONAL_FLAG = 0x10

export class Producer {
  readonly #session: Session
  readonly #transactionalId: string | null
  /** With transaction version 2, partitions are added implicitly and EndTxn bumps the epoch. */
  readonly #isV2: boolean
  readonly #sent: Call[] = []
  readonly #nextSequences = new Map<number, number>()
  readonly #addedPartitions = new Set<number>()
  #identity = NO_IDENTITY
  #previous = NO_IDENTITY

  constructor(session: Session, name: string | null, isV2: boolean) {
    this.#session = session
    this.#transactionalId = name === null ? null : session.named(name)
    this.#isV2 = isV2 && session.broker.trial.level('transaction.version') >= 2
  }

  /** Sends InitProducerId: as a new instance, or with an identity to bump its epoch (KIP-360). */
  async init(dice: Dice, identity = NO_IDENTITY): Promise<void> {
    const version = this.#isV2 ? 5 : dice.int(identity === NO_IDENTITY ? 0 : 3, 4)
    const request = {
      transactionalId: this.#transactionalId,
      transactionTimeoutMs: DAY_MS,
      ...identity,
    }
    let response = await this.#send('InitProducerId', version, request)
    if (response.errorCode === errors.CONCURRENT_TRANSACTIONS && dice.chance(0.9)) {
      response = await this.#deliver('InitProducerId', version, request)
    }
    if (response.errorCode === errors.NONE && dice.chance(0.9)) this.#adopt(response)
  }

  /** An idempotent producer bumps its epoch without asking the broker. */
  async bumpEpoch(dice: Dice): Promise<void> {
    const { producerId, producerEpoch } = await this.#identify(dice)
    if (this.#transactionalId !== null) await this.init(dice, { producerId, producerEpoch })
    else this.#adopt({ producerId, producerEpoch: producerEpoch + 1 })
  }

  async addPartitions(dice: Dice, { name }: Topic, partitions: readonly number[]): Promise<void> {
    if (this.#isV2 || this.#transactionalId === null) return
    const { producerId, producerEpoch } = await this.#identify(dice)
    await this.#send('AddPartitionsToTxn', dice.int(0, 3), {
      v3AndBelowTransactionalId: this.#transactionalId,
      v3AndBelowProducerId: producerId,
      v3AndBelowProducerEpoch: producerEpoch,
      v3AndBelowTopics: [{ name, partitions }],
    })
    for (const partition of partitions) this.#addedPartitions.add(partition)
  }

  /** Returns the offset after the batch, or 0 if the broker has not acknowledged the batch. */
  async produce(dice: Dice, topic: Topic, partition: number): Promise<number> {
    const { transactionalId, ...identity } = await this.#identify(dice)
    if (!this.#addedPartitions.has(partition) && dice.chance(0.9)) {
      await this.addPartitions(dice, topic, [partition])
    }
    const count = dice.int(1, 3)
    const next = this.#nextSequences.get(partition) ?? 0
    const baseSequence = dice.chance(0.88)
      ? next
      : dice.oneOf([0, next + 1, Math.max(0, next - count)])
    const records = Array.from({ length: count }, (_, i) => ({
      key: `k${dice.int(0, 5)}`,
      value: dice.chance(0.15) ? null : String(dice.int(100, 999)),
      delta: i * 10,
    }))
    const attributes = transactionalId === null ? 0 : TRANSACTIONAL_FLAG
    const baseTimestamp = RECORD_TIME + dice.int(0, 9) * 10
    const bytes = batch(records, { ...identity, baseSequence, attributes, baseTimestamp })
    const request = {
      ...produceRequest(topic, bytes, { partition, transactionalId }),
      timeoutMs: TIMEOUT_MS,
    }
    const version = this.#isV2 ? dice.int(12, 13) : dice.oneOf([3, 7, 8, 9, 10, 11, 11])
    if (dice.chance(0.04)) {
      // The request is delayed in the network, until `resend` delivers it.
      this.#sent.push(['Produce', version, request])
      this.#nextSequences.set(partition, next + count)
      return 0
    }
    const { responses } = await this.#send('Produce', version, request)
    const { errorCode, baseOffset } = responses[0]!.partitionResponses[0]!
    if (errorCode !== errors.NONE) {
      await this.#recover(dice)
      return 0
    }
    if (identity.producerEpoch === this.#identity.producerEpoch) {
      this.#nextSequences.set(partition, Math.max(next, baseSequence + count))
    }
    return baseOffset + count
  }

  /** Commits offsets in the transaction. `fields` has the topics, and optionally the group member. */
  async commitOffsets(dice: Dice, groupId: string, fields: Message): Promise<void> {
    const request = { ...(await this.#identify(dice)), groupId }
    if (!this.#isV2 && dice.chance(0.85))
      await this.#send('AddOffsetsToTxn', dice.int(0, 4), request)
    const version = this.#isV2 ? dice.int(5, 6) : dice.int(0, 4)
    await this.#send('TxnOffsetCommit', version, { ...request, ...fields })
  }

  async end(dice: Dice): Promise<void> {
    const request = { ...(await this.#identify(dice)), committed: dice.chance(0.6) }
    const response = await this.#send('EndTxn', this.#isV2 ? 5 : dice.int(0, 4), request)
    if (response.errorCode !== errors.NONE) return this.#recover(dice)
    if (dice.chance(0.12)) return
    this.#addedPartitions.clear()
    if (this.#isV2) this.#adopt(response)
  }

  /** Makes sure that the transactional ID has no open transaction, whichever instance began it. */
  async closeTransaction(dice: Dice): Promise<void> {
    if ((await this.#settledState()) === 'Ongoing') await this.end(dice)
    if ((await this.#settledState()) === 'Ongoing') await this.init(dice)
  }

  /** Repeats an earlier request. The newest request has the age 1. */
  async resend(age: number): Promise<void> {
    const call = this.#sent.at(-age)
    if (call !== undefined) await this.#deliver(...call)
  }

  /** Without this, a fenced producer would spend the rest of the sequence on rejected requests. */
  async #recover(dice: Dice): Promise<void> {
    if (dice.chance(0.25)) await this.init(dice)
  }

  /** Returns the fields that identify the producer in a request, sometimes with its old epoch. */
  async #identify(dice: Dice): Promise<Identity & { readonly transactionalId: string | null }> {
    for (let attempt = 0; this.#identity === NO_IDENTITY; attempt++) {
      if (attempt === 20) throw new Error('InitProducerId keeps failing')
      await this.init(dice)
    }
    const isStale = dice.chance(0.07) && this.#previous !== NO_IDENTITY
    return {
      transactionalId: this.#transactionalId,
      ...(isStale ? this.#previous : this.#identity),
    }
  }

  #adopt({ producerId, producerEpoch }: Identity): void {
    this.#previous = this.#identity
    this.#identity = { producerId, producerEpoch }
    this.#nextSequences.clear()
    this.#addedPartitions.clear()
  }

  #send<Name extends ApiName>(...call: Call<Name>): Promise<Response<Name>> {
    this.#sent.push(call)
    return this.#deliver(...call)
  }

  async #deliver<Name extends ApiName>(...call: Call<Name>): Promise<Response<Name>> {
    // A broker returns this error while it fetches the next block of producer IDs.
    const isLoaded = (body: Message) =>
      pick(body, 'errorCode') !== errors.COORDINATOR_LOAD_IN_PROGRESS
    const response = await this.#session.poll(call, isLoaded)
    this.#session.record(call, response)
    if (call[0] === 'EndTxn' || call[0] === 'InitProducerId') await this.#settledState()
    return response
  }

  /** Waits for the markers, which a broker writes after it responds. Returns the transaction's state. */
  async #settledState(): Promise<string | undefined> {
    if (this.#transactionalId === null) return undefined
    const request = { transactionalIds: [this.#transactionalId] }
    const call: Call<'DescribeTransactions'> = ['DescribeTransactions', 0, request]
    const stateOf = ({ transactionStates }: Response<'DescribeTransactions'>) =>
      transactionStates[0]!.transactionState
    const response = await this.#session.poll(call, (body) => !stateOf(body).startsWith('Prepare'))
    this.#session.record(call, response)
    return stateOf(response)
  }
}
