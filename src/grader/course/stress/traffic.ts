// Concurrent producers and consumers. Each has its own random generator, and all batches are built
// in advance, so the order of the responses does not change what is written.
import { randomBelow, type Random, seededRandom, shuffled } from '../../../../base/random.ts'
import { ACKS_ALL, LONG_MS, MAX_FETCH_BYTES } from '../orders.ts'
import { Rule } from '../rule.ts'
import type { Setup } from '../scenario.ts'
import { Client } from './client.ts'
import type { History, Write } from './history.ts'

const PRODUCERS = 8
const CONSUMERS = 4
const READERS = 3
/** Pipelined requests keep a broker's threads busy without waiting for Samsa's one thread. */
const PIPELINE_DEPTH = 16
const WAKE_UP = new Rule(
  'Wake up every waiting Fetch when one of its partitions gets records, even if they arrive just ' +
    'as it starts to wait. A Fetch also hangs if a concurrent request makes its read miss them.',
)

export interface Round {
  readonly requestsPerProducer: number
  readonly pipelineDepth?: number
  /** Called whenever a producer sends its next requests. */
  readonly onSend?: () => void
  /** How `disturb` removes the leader, if it does. */
  readonly ending?: 'kill' | 'election'
  /** Runs during the traffic. `untilAppended` waits for the producers that use acks=1. */
  readonly disturb: (untilAppended: () => Promise<unknown>) => Promise<void>
}

/** Most requests go to the first of `histories`. All earlier writes must be committed. */
export async function runRound(
  setup: Setup,
  histories: readonly History[],
  round: Round,
): Promise<void> {
  const { run, cluster, random } = setup
  const producers = await Client.open(cluster, PRODUCERS)
  const consumers = await Client.open(cluster, CONSUMERS)
  const readers = await Client.open(cluster, READERS)
  const plans = producers.map((_, i) =>
    Array.from({ length: round.requestsPerProducer }, () => {
      const targets =
        randomBelow(random, 5) === 0 ? shuffled(random, histories) : histories.slice(0, 1)
      return targets.map((history) => history.newWrite(random, i % 2 === 0 ? 1 : ACKS_ALL))
    }),
  )
  const writes = plans.flat(2)
  const names = histories.map(({ name }) => name).join(', ')
  run.note(
    `${PRODUCERS} producers started to send ${writes.length} batches to ${names} concurrently, while ${CONSUMERS + READERS} consumers read`,
  )
  const reading = [
    ...consumers.map((client, i) =>
      follow(client, histories[Math.max(0, i - 1) % histories.length]!, writes),
    ),
    ...readers.map((client) =>
      readRandomOffsets(
        client,
        histories[0]!,
        seededRandom(random.uint32()),
        round.requestsPerProducer,
      ),
    ),
  ]
  const firstRequests: Promise<void>[] = []
  const writing = producers.map(async (client, i) => {
    client.expectsElection = round.ending === 'election'
    const plan = plans[i]!
    while (plan.length > 0 && !client.isStale) {
      const requests = plan
        .splice(0, round.pipelineDepth ?? PIPELINE_DEPTH)
        .map((one) => client.produce(one))
      firstRequests[i] ??= requests[0]!
      round.onSend?.()
      await Promise.all(requests)
    }
  })
  const disturb = async () => {
    await Promise.race(firstRequests)
    await round.disturb(() => Promise.all(writing.filter((_, i) => i % 2 === 0)))
    await Promise.all(writing)
    if (round.ending !== undefined) for (const client of consumers) client.close()
  }
  await run.together([...writing, ...reading, disturb()])
  for (const client of [...producers, ...consumers, ...readers]) client.close()
}

/** Waits at the end of the log until all of `writes` are committed. */
async function follow(client: Client, history: History, writes: readonly Write[]): Promise<void> {
  const end = writes.reduce(
    (sum, one) => sum + (one.history === history ? one.count : 0),
    history.committed,
  )
  while (history.committed < end && !client.isStale) {
    await client.fetch([history.query(history.committed, MAX_FETCH_BYTES)], LONG_MS)
  }
}

/** Reads from random offsets, half of them in the part of the log that is being written. */
async function readRandomOffsets(
  client: Client,
  history: History,
  random: Random,
  count: number,
): Promise<void> {
  for (let sent = 0; sent < count && !client.isStale; sent += PIPELINE_DEPTH) {
    const requests = Array.from({ length: PIPELINE_DEPTH }, (_, i) => {
      const back = randomBelow(random, i % 2 === 0 ? 4 : history.committed)
      return client.fetch([
        history.query(
          Math.max(0, history.committed - back),
          i % 4 === 0 ? MAX_FETCH_BYTES : 1 + randomBelow(random, 1000),
        ),
      ])
    })
    await Promise.all([...requests, client.listLatest(history), client.findInMetadata(history)])
  }
}

/** Lets many producers race for the first offset of each partition. */
export async function raceFirstWrites(
  { run, cluster, random }: Setup,
  histories: readonly History[],
): Promise<void> {
  const clients = await Client.open(cluster, PRODUCERS)
  run.note(`${PRODUCERS} producers wrote to each new partition at the same moment`)
  for (const history of histories) {
    await run.together(
      clients.map((client) => client.produce([history.newWrite(random, ACKS_ALL)])),
    )
  }
  for (const client of clients) client.close()
}

/**
 * Gives all of a broker's threads a backlog for different partitions. No partition's lock separates
 * them, which exposes the buffers that they share. Each batch needs an index entry.
 */
export async function racePartitions(
  { run, cluster, random }: Setup,
  histories: readonly History[],
): Promise<void> {
  const clients = await Client.open(cluster, PRODUCERS)
  const { indexIntervalBytes } = cluster.options
  run.note(`${PRODUCERS} producers wrote to ${histories.length} partitions concurrently`)
  const requests = clients.flatMap((client) =>
    Array.from({ length: PIPELINE_DEPTH / 2 }, () =>
      client.produce(
        shuffled(random, histories).map((one) =>
          one.newWrite(random, ACKS_ALL, indexIntervalBytes),
        ),
      ),
    ),
  )
  await run.together(requests)
  for (const client of clients) client.close()
}

/**
 * Sends one Produce in the middle of several Fetch requests. No other traffic runs, because any
 * later append would hide a lost wake-up. A Fetch of many partitions takes longer between testing
 * the first one and waiting, which widens the race.
 */
export async function raceWakeUps(
  { run, cluster, random }: Setup,
  histories: readonly History[],
  rounds: number,
): Promise<void> {
  const [producer, ...consumers] = await Client.open(cluster, 1 + 2 * CONSUMERS)
  run.note(
    `${consumers.length} consumers fetched from the log end just as one batch arrived, up to ${rounds} times`,
  )
  for (let round = 0; round < rounds; round++) {
    const named = shuffled(random, histories).slice(0, round % 2 === 0 ? undefined : 1)
    const target = named.at(round % 10 === 0 ? -1 : 0)!
    const queries = named.map((history) => history.query(history.committed, MAX_FETCH_BYTES))
    const fetch = (client: Client) => client.fetch(queries, LONG_MS)
    const position = randomBelow(random, consumers.length)
    const early = consumers.slice(0, position).map(fetch)
    const writing = producer!.produce([target.newWrite(random, ACKS_ALL)])
    const reading = Promise.all([...early, ...consumers.slice(position).map(fetch)])
    // A silent Fetch has missed records only if the write has succeeded.
    reading.catch(() => undefined)
    await writing
    await WAKE_UP.explains(reading, 'hung')
  }
  for (const client of [producer!, ...consumers]) client.close()
}
