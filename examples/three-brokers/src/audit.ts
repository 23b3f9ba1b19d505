// Compares the records that the cluster acknowledged with the records in its log.

export interface Audit {
  acknowledged: number
  stored: number
  lost: number
  duplicated: number
  reordered: number
}

/** Records are numbers, which the producer sent in ascending order. */
export function audit(acknowledged: number[], log: number[]): Audit {
  const stored = new Set(log)
  return {
    acknowledged: acknowledged.length,
    stored: log.length,
    lost: acknowledged.filter((number) => !stored.has(number)).length,
    duplicated: log.length - stored.size,
    reordered: [...stored].filter((number, i, all) => number < (all[i - 1] ?? 0)).length,
  }
}
