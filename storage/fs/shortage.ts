// Detects errors caused by a temporary shortage of disk space or file descriptors. A failed sync or
// close never counts, because the kernel may have dropped the unwritten data, and a successful
// retry would then confirm bytes that are lost.
import { isError } from '../../base/built-in-types.ts'
import { codeOf } from './fs-error.ts'

export type Shortage = 'space' | 'descriptors'

const SHORTAGES: Readonly<Record<string, Shortage>> = {
  ENOSPC: 'space',
  EDQUOT: 'space',
  EMFILE: 'descriptors',
  ENFILE: 'descriptors',
}

/** How far to follow `cause` chains. No error here is wrapped this deeply. */
const MAX_CAUSE_DEPTH = 8

/**
 * Returns the resource that ran out according to the error or its causes, if any. A failed sync or
 * close does not count, because it may have lost data.
 */
export function shortageOf(error: unknown): Shortage | undefined {
  let at = error
  for (let depth = 0; depth < MAX_CAUSE_DEPTH && isError(at); depth++) {
    const shortage = SHORTAGES[codeOf(at)]
    if (shortage !== undefined) return mayHaveLostData(at) ? undefined : shortage
    at = at.cause
  }
  return undefined
}

function mayHaveLostData(error: Error): boolean {
  return 'syscall' in error && /sync|close/i.test(String(error.syscall))
}
