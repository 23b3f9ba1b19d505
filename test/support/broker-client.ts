// Connects a client to an in-memory broker, and advances virtual time while a test waits.
import { Codecs } from '../../protocol/records/index.ts'
import { type Client, connectClient, consume, type ConsumedRecord } from '../../src/client/index.ts'
import type { Network } from '../../src/net/network.ts'
import type { BrokerHarness } from './broker-harness.ts'

/** Runs ticks and advances virtual time until `work` settles. */
export async function passing<Value>(harness: BrokerHarness, work: Promise<Value>): Promise<Value> {
  const state = { isDone: false }
  const finish = (): void => {
    state.isDone = true
  }
  work.then(finish, finish)
  for (let turns = 0; !state.isDone; turns++) {
    if (turns > 200_000) throw new Error('The promise did not settle within 200,000 ticks')
    for (let i = 0; i < 10; i++) await Promise.resolve()
    if (!harness.clock.runTick()) harness.advance(5)
  }
  return work
}

/** Runs ticks and advances virtual time until `isTrue` returns true. */
export function until(harness: BrokerHarness, isTrue: () => boolean): Promise<void> {
  const { clock } = harness
  return passing(
    harness,
    new Promise((resolve) => {
      const poll = (): void => {
        if (isTrue()) resolve()
        else clock.at(clock.monotonic() + 5, poll)
      }
      poll()
    }),
  )
}

export function clientOf(
  harness: BrokerHarness,
  network: Network = harness.network,
): Promise<Client> {
  const bootstrap = [{ host: 'localhost', port: 9092 }]
  return passing(harness, connectClient({ network, clock: harness.clock, bootstrap }))
}

/** Reads all records of a topic. */
export async function recordsOf(client: Client, topic: string): Promise<ConsumedRecord[]> {
  const found: ConsumedRecord[] = []
  for await (const records of consume(client, topic, { codecs: new Codecs() })) {
    found.push(...records)
  }
  return found
}
