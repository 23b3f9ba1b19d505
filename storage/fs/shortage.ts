// Whether an operation failed for want of something that can come back by itself: space on the
// disk, or descriptors of this process. A failed sync never counts, nor a close: the kernel may
// have dropped what it could not write, so trying again would vouch for bytes that are gone.
import { isError } from '../../base/built-in-types.ts'
import { codeOf } from './fs-error.ts'

export type Shortage = 'space' | 'descriptors'

const SHORTAGES: Readonly<Record<string, Shortage>> = {
  ENOSPC: 'space',
  EDQUOT: 'space',
  EMFILE: 'descriptors',
  ENFILE: 'descriptors',
}

/** Deeper than any failure here is wrapped. */
const MOST_CAUSES = 8

/** What was missing, by the error or by what caused it. */
export function shortageOf(error: unknown): Shortage | undefined {
  let at = error
  for (let depth = 0; depth < MOST_CAUSES && isError(at); depth++) {
    const shortage = SHORTAGES[codeOf(at)]
    if (shortage !== undefined) return losesBytes(at) ? undefined : shortage
    at = at.cause
  }
  return undefined
}

function losesBytes(error: Error): boolean {
  return 'syscall' in error && /sync|close/i.test(String(error.syscall))
}
