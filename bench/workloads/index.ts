// All workloads in the order in which they run and are printed: startup and restart times, then
// memory, then the performance of a warmed-up broker.
import type { Workload } from '../workload.ts'
import { compressedJson } from './compressed-json.ts'
import { consume, consumeBy16, consumeBy4 } from './consume.ts'
import { groupIdle, groupLeave } from './groups.ts'
import { memory } from './memory.ts'
import { oldCached, oldOnDisk } from './old-records.ts'
import { produce, produceFirst, produceLz4 } from './produce.ts'
import { catchUp, failover } from './recovery.ts'
import { replicated, replicatedSteady } from './replicated.ts'
import { single, small } from './requests.ts'
import { suite } from './suite.ts'
import { killFull, killMany, killSmall } from './restart.ts'
import { start } from './start.ts'
import { consumeTls, produceTls } from './tls.ts'
import { transactions } from './transactions.ts'

export const WORKLOADS: readonly Workload[] = [
  start,
  suite,
  killSmall,
  killMany,
  killFull,
  memory,
  small,
  single,
  transactions,
  groupLeave,
  groupIdle,
  produceFirst,
  produce,
  produceLz4,
  ...compressedJson,
  consume,
  consumeBy4,
  consumeBy16,
  oldCached,
  oldOnDisk,
  produceTls,
  consumeTls,
  replicatedSteady,
  replicated,
  failover,
  catchUp,
]
