// Adds a record to a metadata snapshot, of a type that no Apache Kafka release writes yet.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { dataBatch } from '../../../../src/broker/raft/snapshot.ts'

/** Inserts a type 99 record before the newest snapshot's footer, and returns the file name. */
export function unknownRecord(dataDir: string): string {
  const directory = path.join(dataDir, '__cluster_metadata-0')
  const snapshots = readdirSync(directory).filter((name) => name.endsWith('.checkpoint'))
  const name = snapshots.sort().at(-1)
  if (name === undefined) throw new Error(`${directory} holds no snapshot`)
  const bytes = readFileSync(path.join(directory, name))
  let footer = 0
  for (let at = 0; at < bytes.length; at += 12 + bytes.readInt32BE(at + 8)) footer = at
  const place = { baseOffset: 100_000, epoch: bytes.readInt32BE(footer + 12), timestampMs: 0 }
  const batch = dataBatch([Buffer.from([1, 99, 0, 0])], place)
  const parts = [bytes.subarray(0, footer), batch, bytes.subarray(footer)]
  writeFileSync(path.join(directory, name), Buffer.concat(parts))
  return name
}
