// Runs a script of commands against a transaction shard and prints its responses, its log records
// and the transaction markers that it requests. Producer IDs start at 100. A command uses the ID
// and epoch that its producer last received, unless it sets `id` or `epoch`.
import { Deadlines } from '../../../../base/deadlines.ts'
import { seededRandom } from '../../../../base/random.ts'
import { errorName } from '../../../../protocol/errors.ts'
import type {
  EndedTransaction,
  ProducerResponse,
  TxnResponse,
  TxnRequest,
} from '../../../../src/broker/coordinator/txn/messages.ts'
import type { TxnRecord } from '../../../../src/broker/coordinator/txn/record-codec.ts'
import type { TxnImage } from '../../../../src/broker/coordinator/txn/shard-state.ts'
import { txnMachine, type TxnTypes } from '../../../../src/broker/coordinator/txn/shard.ts'
import type { TopicPartitions } from '../../../../src/broker/coordinator/txn/transaction.ts'
import { StateMachineHost, type StateMachineLog } from '../../../../src/broker/machine/host.ts'
import { ManualClock } from '../../machine/manual-clock.ts'

type Arguments = ReadonlyMap<string, string>

export const IMAGE: TxnImage = {
  transactionVersion: 0,
  timeoutCheckIntervalMs: 10_000,
  expirationMs: 7 * 24 * 3600 * 1000,
  expirationCheckIntervalMs: 3_600_000,
  maxBatchBytes: 1_048_588,
}

/** Returns the script with the actual output after each command, to compare with its file. */
export function playScript(text: string): string {
  const script = new Script()
  const lines: string[] = []
  for (const line of text.split('\n')) {
    if (line.startsWith('#')) lines.push(line)
    if (!line.startsWith('> ')) continue
    lines.push(line, ...script.play(line.slice(2)), '')
  }
  return lines.join('\n')
}

class Script {
  readonly #clock = new ManualClock()
  readonly #records: TxnRecord[] = []
  readonly #host: StateMachineHost<TxnTypes>
  readonly #producers = new Map<string, { producerId: number; producerEpoch: number }>()
  #image = IMAGE
  #sent: EndedTransaction[] = []
  #lines: string[] = []
  #nextProducerId = 100
  #nextToken = 1
  #respond: TxnResponse | undefined

  constructor() {
    const records = this.#records
    const log: StateMachineLog<TxnRecord> = {
      append: (batch) => {
        const firstOffset = records.length
        records.push(...batch)
        for (const record of batch) this.#lines.push(`  log ${recordText(record)}`)
        return { firstOffset, lastOffset: records.length - 1 }
      },
      highWatermark: () => records.length,
      leaderEpoch: () => 1,
      replay(visit, done) {
        records.forEach((record, offset) => visit(record, offset))
        done(records.length)
      },
    }
    const thrown = (error: unknown): void => {
      throw error
    }
    this.#host = new StateMachineHost({
      machine: txnMachine,
      log,
      clock: this.#clock,
      deadlines: new Deadlines(this.#clock),
      random: seededRandom(1),
      image: () => this.#image,
      respond: (_, respond) => (this.#respond = respond),
      send: (ended: EndedTransaction) => {
        this.#sent.push(ended)
        const { transactionalId, producerEpoch, isCommit, partitions } = ended
        const outcome = isCommit ? 'commit' : 'abort'
        this.#lines.push(
          `  markers ${outcome} ${transactionalId} epoch ${producerEpoch} to ${placesText(partitions)}`,
        )
      },
      reject: (_, why) => thrown(new Error(why)),
      unexpected: thrown,
      broken: thrown,
      maxOpenRequests: 10,
    })
    this.#host.becomeLeader()
  }

  play(command: string): string[] {
    this.#lines = []
    const [verb = '', who = '', ...rest] = command.split(' ')
    const given = new Map(rest.map((one) => one.split('=') as [string, string]))
    if (verb === 'advance') this.#clock.advance(Number(who))
    else if (verb === 'restart') this.#host.becomeLeader()
    else if (verb === 'marked') {
      for (const ended of this.#sent.splice(0)) this.#host.submit({ kind: 'marked', ended })
    } else if (verb === 'set') this.#setEpoch(who, Number(given.get('epoch')))
    else if (verb === 'version') this.#image = { ...IMAGE, transactionVersion: Number(who) }
    else if (verb === 'limit') this.#image = { ...this.#image, maxBatchBytes: Number(who) }
    else this.#send(verb, who, given)
    return this.#lines
  }

  /** Sets a producer's epoch by appending a record and reloading the shard. */
  #setEpoch(transactionalId: string, producerEpoch: number): void {
    const last = this.#records.findLast((record) => record.transactionalId === transactionalId)!
    this.#records.push({ ...last, value: { ...last.value!, producerEpoch } })
    this.#producers.set(transactionalId, {
      ...this.#producers.get(transactionalId)!,
      producerEpoch,
    })
    this.#host.becomeLeader()
  }

  #send(verb: string, transactionalId: string, given: Arguments): void {
    const known = this.#producers.get(transactionalId)
    const producerId = Number(given.get('id') ?? known?.producerId ?? -1)
    const producerEpoch = Number(given.get('epoch') ?? known?.producerEpoch ?? -1)
    const clientVersion = this.#image.transactionVersion
    const partitions = placesIn(given.get('to') ?? '')
    const common = { transactionalId, producerId, producerEpoch, clientVersion }
    switch (verb) {
      case 'init': {
        const timeoutMs = Number(given.get('timeout') ?? 60_000)
        const expected = given.has('again') ? { producerId, producerEpoch } : null
        return this.#produces('init', { transactionalId, timeoutMs, expected })
      }
      case 'commit':
      case 'abort':
        return this.#produces('end', { ...common, isCommit: verb === 'commit' })
      case 'add': {
        const respond = this.#submit({ kind: 'add', request: { ...common, partitions } })
        return void this.#lines.push(`  ${errorName(respond as number)}`)
      }
      case 'verify': {
        const respond = this.#submit({ kind: 'verify', request: { ...common, partitions } })
        const codeOf = respond as (topic: string, partition: number) => number
        for (const {
          topic,
          partitions: [index],
        } of partitions) {
          this.#lines.push(`  ${topic}-${index} ${errorName(codeOf(topic, index!))}`)
        }
        return
      }
      default:
        throw new Error(`there is no command ${verb}`)
    }
  }

  #produces(kind: 'init' | 'end', request: object): void {
    const send = (freshProducerId: number | undefined): TxnResponse =>
      this.#submit({ kind, request: { ...request, freshProducerId } } as never)
    let respond = send(undefined)
    if (respond === 'needs a producer id') respond = send(this.#nextProducerId++)
    const { errorCode, ...producer } = respond as ProducerResponse
    const text = `${producer.producerId} epoch ${producer.producerEpoch}`
    this.#lines.push(`  ${errorCode === 0 ? text : errorName(errorCode)}`)
    const { transactionalId } = request as { transactionalId: string }
    if (errorCode === 0) this.#producers.set(transactionalId, producer)
  }

  #submit(request: Omit<TxnRequest, 'token'>): TxnResponse {
    const token = this.#nextToken++
    this.#respond = undefined
    this.#host.submit({ ...request, token } as TxnRequest, token)
    if (this.#respond === undefined) throw new Error(`${request.kind} was not answered`)
    return this.#respond
  }
}

function placesIn(text: string): TopicPartitions[] {
  return text
    .split(',')
    .filter((one) => one !== '')
    .map((one) => {
      const at = one.lastIndexOf('-')
      return { topic: one.slice(0, at), partitions: [Number(one.slice(at + 1))] }
    })
}

function placesText(partitions: readonly TopicPartitions[]): string {
  const places = partitions.flatMap((one) => one.partitions.map((index) => `${one.topic}-${index}`))
  return places.length === 0 ? 'nobody' : places.join(',')
}

function recordText({ transactionalId, value }: TxnRecord): string {
  if (value === null) return `${transactionalId} deleted`
  const { state, producerId, producerEpoch, nextProducerId, partitions } = value
  const places = partitions.length === 0 ? '' : ` with ${placesText(partitions)}`
  const next = nextProducerId === -1 ? '' : ` then ${nextProducerId}`
  return `${transactionalId} ${state} ${producerId} epoch ${producerEpoch}${next}${places}`
}
