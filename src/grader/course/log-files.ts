// Reads the log files of a student's brokers, which may be writing them at the same time.
import { readdirSync, readFileSync, statSync } from 'node:fs'
import path from 'node:path'
import { Codecs, decodeRecords, intactBatches } from '../../../protocol/records/index.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { type Cluster, TOPIC } from './cluster.ts'

const MAX_FILE_BYTES = 16 * 1024 * 1024
const MAX_SEGMENTS = 1000
const SHOWN_RECORDS = 30
const OWNER_READ = 0o400

export interface StoredRecord {
  readonly offset: number
  readonly value: string
  readonly leaderEpoch: number
}

export interface ReplicaLog {
  readonly nodeId: number
  readonly isLeader: boolean
  readonly isInSync: boolean
  readonly isRunning: boolean
  readonly records: readonly StoredRecord[]
}

export function logDirOf(cluster: Cluster, nodeId: number, partition = 0): string {
  return path.join(cluster.dataDirOf(nodeId), `${TOPIC}-${partition}`)
}

export function segmentNames(directory: string): string[] {
  return namesIn(directory)
    .filter((name) => name.endsWith('.log'))
    .sort()
    .slice(-MAX_SEGMENTS)
}

/** A file that is missing, unreadable or far too large counts as empty. */
export function readIn(directory: string, name: string): Buffer {
  const file = path.join(directory, name)
  const read = () => (statSync(file).size <= MAX_FILE_BYTES ? readFileSync(file) : undefined)
  return ifReadable(read) ?? Buffer.alloc(0)
}

/** Returns the directory or one of its files if the owner may not read it. */
export function unreadableIn(directory: string): string | undefined {
  const files = namesIn(directory).filter((name) => /\.(log|index)$/.test(name))
  return [directory, ...files.map((name) => path.join(directory, name))].find((file) =>
    ifReadable(() => (statSync(file).mode & OWNER_READ) === 0),
  )
}

export function namesIn(directory: string): string[] {
  return ifReadable(() => readdirSync(directory)) ?? []
}

function ifReadable<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (codeOf(error) === '') throw error
    return undefined
  }
}

export function storedRecords(directory: string): StoredRecord[] {
  return segmentNames(directory).flatMap((name) => recordsIn(readIn(directory, name)))
}

/** Returns the records up to the first batch that is not intact. */
export function recordsIn(bytes: Uint8Array): StoredRecord[] {
  const codecs = new Codecs()
  return [...intactBatches(bytes)].flatMap((batch) => {
    const records = decodeRecords(batch.buffer, codecs, MAX_FILE_BYTES)
    if (!Array.isArray(records)) return []
    return records.map(({ offset, value }) => {
      const text = value === null ? 'null' : Buffer.from(value).toString()
      return { offset, value: text, leaderEpoch: batch.partitionLeaderEpoch }
    })
  })
}

/** Returns the ends of the first partition's logs. All lists start at the same position. */
export function replicaLogs(cluster: Cluster): ReplicaLog[] {
  const all = cluster.nodeIds.map((id) => storedRecords(logDirOf(cluster, id)))
  const skipped = all.reduce((most, { length }) => Math.max(most, length - SHOWN_RECORDS), 0)
  return cluster.nodeIds.map((nodeId, i) => ({
    nodeId,
    isLeader: cluster.state.leader === nodeId,
    isInSync: cluster.state.isr.includes(nodeId),
    isRunning: cluster.isRunning(nodeId),
    records: all[i]!.slice(skipped),
  }))
}
