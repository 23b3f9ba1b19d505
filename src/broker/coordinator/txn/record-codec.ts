// Encodes and decodes the records of __transaction_state. Each change to a transactional id writes
// one record, and its expiry writes a tombstone. Value version 1 is used from transaction.version 1
// on.
import { buildBatch } from '../../../../protocol/records/builder.ts'
import {
  decodeRecord,
  encodeKey,
  encodeValue,
} from '../../../../protocol/state/coordinator-record.ts'
import { txnRecords } from '../../../../protocol/state/index.ts'
import { MalformedFrame } from '../../../../protocol/wire/reader.ts'
import type { ShardCodec } from '../shard-log.ts'
import { type Transaction, TRANSACTION_STATES } from './transaction.ts'

export interface TxnRecord {
  readonly transactionalId: string
  /** Null for a tombstone. */
  readonly value: Transaction | null
  /** The schema version of the value. */
  readonly version: 0 | 1
}

const { TransactionLog } = txnRecords

export const txnCodec: ShardCodec<TxnRecord> = {
  encode: (records, timestamp) =>
    buildBatch(records.map((record) => ({ timestamp, ...encodeTxnRecord(record) }))),
  decode: decodeTxnRecord,
}

function encodeTxnRecord({ transactionalId, value, version }: TxnRecord): {
  readonly key: Buffer
  readonly value: Buffer | null
} {
  const key = encodeKey(TransactionLog, { transactionalId })
  return { key, value: value === null ? null : encodeTransaction(value, version) }
}

function encodeTransaction(value: Transaction, version: 0 | 1): Buffer {
  const partitions = value.partitions.map((entry) => {
    return { topic: entry.topic, partitionIds: entry.partitions }
  })
  return encodeValue(TransactionLog, version, {
    producerId: value.producerId,
    producerEpoch: value.producerEpoch,
    transactionTimeoutMs: value.timeoutMs,
    transactionStatus: TRANSACTION_STATES.indexOf(value.state),
    transactionPartitions: value.state === 'Empty' ? null : partitions,
    transactionLastUpdateTimestampMs: value.lastUpdateTimestamp,
    transactionStartTimestampMs: value.startTimestamp,
    ...(version === 1 && {
      previousProducerId: value.previousProducerId,
      nextProducerId: value.nextProducerId,
      clientTransactionVersion: value.clientVersion,
    }),
  })
}

function decodeTxnRecord(key: Uint8Array, value: Uint8Array | null): TxnRecord | null {
  const record = decodeRecord(txnRecords, key, value)
  if (record.name === 'unknown') return null
  const { transactionalId } = record.key
  if (record.value === null) return { transactionalId, value: null, version: 0 }
  const found = record.value
  const state = TRANSACTION_STATES[found.transactionStatus]
  if (state === undefined) {
    throw new MalformedFrame(
      `unknown transaction state ${found.transactionStatus} in a __transaction_state record`,
    )
  }
  const transaction: Transaction = {
    producerId: found.producerId,
    producerEpoch: found.producerEpoch,
    previousProducerId: found.previousProducerId,
    nextProducerId: found.nextProducerId,
    timeoutMs: found.transactionTimeoutMs,
    state,
    partitions: (found.transactionPartitions ?? []).map((entry) => {
      return { topic: entry.topic, partitions: entry.partitionIds }
    }),
    startTimestamp: found.transactionStartTimestampMs,
    lastUpdateTimestamp: found.transactionLastUpdateTimestampMs,
    clientVersion: found.clientTransactionVersion,
  }
  return { transactionalId, value: transaction, version: record.version === 0 ? 0 : 1 }
}
