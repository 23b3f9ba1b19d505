// Declarative rules for which operations of a FaultyFileSystem fail: by kind, path, count or
// probability. Operations come in a deterministic order, so the same seed fails the same
// operations.
import type { Random } from '../../base/random.ts'
import { below } from '../../base/random.ts'
import type { Decide, Fault, Operation, OperationKind } from './faulty-fs.ts'
import type { FsErrorCode } from './fs-error.ts'

export interface FaultRule {
  /** The kinds of operations to match (default: all). */
  readonly on?: readonly OperationKind[]
  /** A substring of the path, or a pattern that it must match. */
  readonly path?: string | RegExp
  /** The number of matching operations that succeed first. `times` limits how many then fail. */
  readonly after?: number
  readonly times?: number
  /** The probability, from 0 to 1, that an eligible operation fails (default: 1). */
  readonly probability?: number
  /** The fault to inject (default: a random fault that suits the operation). */
  readonly fault?: Fault
}

/** Builds a decision function from rules. The first rule that fires decides. */
export function faultPlan(rules: readonly FaultRule[], random: Random): Decide {
  const seen = rules.map(() => 0)
  const fired = rules.map(() => 0)
  return (operation) => {
    for (const [i, rule] of rules.entries()) {
      if (!matches(rule, operation)) continue
      if (seen[i]!++ < (rule.after ?? 0) || fired[i]! >= (rule.times ?? Infinity)) continue
      if (rule.probability !== undefined && random.float() >= rule.probability) continue
      fired[i]!++
      return rule.fault ?? anyFault(operation, random)
    }
    return undefined
  }
}

function matches({ on, path }: FaultRule, operation: Operation): boolean {
  if (on !== undefined && !on.includes(operation.kind)) return false
  if (path === undefined) return true
  return typeof path === 'string' ? operation.path.includes(path) : path.test(operation.path)
}

const OF_WRITES: readonly FsErrorCode[] = ['EIO', 'ENOSPC', 'EDQUOT']
const OF_OPENS: readonly FsErrorCode[] = ['EIO', 'EMFILE', 'ENFILE']

/** Picks a random error, torn write or short transfer that this kind of operation can have. */
function anyFault({ kind, length }: Operation, random: Random): Fault {
  const dice = below(random, 3)
  if (kind === 'write') {
    const code = OF_WRITES[below(random, OF_WRITES.length)]!
    const bytes = below(random, Math.max(1, length))
    if (dice === 0) return { kind: 'tear', bytes, code }
    return dice === 1 ? { kind: 'short', bytes: bytes + 1 } : { kind: 'fail', code }
  }
  if (kind === 'read' && dice > 0) return { kind: 'short', bytes: 1 + below(random, length + 1) }
  if (kind === 'open') return { kind: 'fail', code: OF_OPENS[below(random, OF_OPENS.length)]! }
  const makesNames = kind === 'mkdir' || kind === 'rename'
  return { kind: 'fail', code: makesNames && dice > 0 ? 'ENOSPC' : 'EIO' }
}
