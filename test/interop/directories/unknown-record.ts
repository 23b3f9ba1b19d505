// A metadata snapshot with a record that no release of Apache Kafka writes yet.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { dataBatch } from '../../../src/broker/raft/snapshot.ts'

/** Puts a record of type 99 in front of the footer of the newest snapshot; returns its name. */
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
