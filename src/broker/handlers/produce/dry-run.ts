// Runs the checks of Produce on one batch without appending it, for the test fixture.
import type { Node, TrialBatch } from '../dispatch/node.ts'
import { mayWrite } from './authorization.ts'
import { PartitionResponse } from './response.ts'
import { createWrite, findPartition } from './write.ts'

const NOT_WAITING = { settled: () => undefined, stopped: () => undefined }

/** See `Node.wouldAppend`. */
export function wouldAppend(node: Node, batch: TrialBatch): boolean {
  const { topic, index, bytes, acks, version, connection, clientId } = batch
  const permissions = node.authorizer?.permissionsOn(connection) ?? null
  if (!mayWrite({ permissions }, topic)) return false
  // Without telemetry, so that a rejection is counted only when it happens.
  const { metadata, partitions, storageLimit } = node
  const context = { node: { metadata, partitions, storageLimit }, version, connection, clientId }
  // The checks write into the batch's header.
  const records = Buffer.from(bytes)
  const response = new PartitionResponse(NOT_WAITING, index)
  const write = createWrite(context, { topic, topicId: '', records }, response)
  return findPartition(context, write, acks)?.wouldAppend(write) === true
}
