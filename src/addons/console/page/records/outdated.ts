// Notices that a list of records no longer shows the current logs.
import { useContext, useEffect, useRef } from 'preact/hooks'
import type { RecordLocation } from '../../contract.ts'
import { callApi } from '../api-client.ts'
import { BannerContext, ClusterContext } from '../cluster.ts'
import { usePolled } from '../hooks.ts'

const POLL_INTERVAL_MS = 3000
const MAX_CHECKED_TOPICS = 20

/**
 * Calls `reload` when a topic no longer has its newest listed record, and `onOutage` when brokers
 * come or go. `rows` starts with the oldest record, and must be empty while the list reloads.
 */
export function useOutdated(
  rows: readonly RecordLocation[],
  reload: () => void,
  onOutage = reload,
): void {
  const cluster = useContext(ClusterContext)
  const error = useContext(BannerContext)
  useChange(
    error ?? (cluster && [cluster.clusterId, cluster.brokers.length, cluster.silent]),
    onOutage,
  )
  const checked = useRef<readonly RecordLocation[]>([])
  usePolled(`${rows.length > 0}`, POLL_INTERVAL_MS, async (signal) => {
    const newest = [...new Map(rows.map((row) => [row.topic, row])).values()]
    // A live list may already end with records of a new log, so check its previous end too.
    const before = checked.current
    checked.current = newest.slice(-MAX_CHECKED_TOPICS)
    const all = new Map([...before, ...checked.current].map((r) => [r.topic + r.fingerprint, r]))
    if (rows.length > 0 && !(await callApi('hasRecords', { records: [...all.values()] }, signal)))
      reload()
  })
}

/** Calls `onChange` when the JSON of `value` changes, but not when it first becomes known. */
export function useChange(value: unknown, onChange: () => void): void {
  const json = JSON.stringify(value)
  const before = useRef<string>(undefined)
  useEffect(() => {
    if (before.current !== undefined) onChange()
    before.current = json
  }, [json])
}
