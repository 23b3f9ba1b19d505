// Finds the open transactions that keep read_committed consumers from reading on.
import type { Node } from '../../../broker/handlers/dispatch/node.ts'
import type { PartitionPosition } from './group-positions.ts'

/** A busy producer always has a younger transaction open. */
const MIN_AGE_MS = 3000
/** Half of the default transaction.timeout.ms, so that the warning comes before the timeout. */
export const OLD_TRANSACTION_MS = 30_000

export interface OpenTransaction {
  readonly transactionalId: string
  readonly producerId: number
  readonly isOld: boolean
}

/** Returns the transactions by producer ID. */
export async function openTransactions(node: Node): Promise<Map<number, OpenTransaction>> {
  const open = new Map<number, OpenTransaction>()
  const filters = { stateFilters: ['Ongoing'], producerIdFilters: [], transactionalIdPattern: null }
  for (const durationFilter of [MIN_AGE_MS, OLD_TRANSACTION_MS]) {
    await new Promise<void>((resolve) => {
      node.transactions.list({ ...filters, durationFilter }, ({ response }) => {
        for (const { producerId, transactionalId } of response ?? []) {
          const isOld = durationFilter === OLD_TRANSACTION_MS
          open.set(producerId, { transactionalId, producerId, isOld })
        }
        resolve()
      })
    })
    if (open.size === 0) break
  }
  return open
}

/** Returns the transaction at whose first record the group's reader has stopped. */
export function blockingTransaction(
  { partition, readers }: PartitionPosition,
  open: ReadonlyMap<number, OpenTransaction>,
): OpenTransaction | undefined {
  const { lastStableOffset: offset, highWatermark, log } = partition
  if (offset >= highWatermark || readers.length === 0) return undefined
  if (!readers.every((one) => one.peer.isReadCommitted && one.fetchOffset >= offset))
    return undefined
  const producer = [...log.producers.entries()].find((one) => one.currentTxnFirstOffset === offset)
  return producer && open.get(producer.producerId)
}
