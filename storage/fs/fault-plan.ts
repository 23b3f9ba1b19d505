// Declarative rules for which operations of a FaultyFileSystem fail: by kind, path, count or
// probability. Operations come in a deterministic order, so the same seed fails the same
// operations.
import type { Random } from '../../base/random.ts'
import { randomBelow } from '../../base/random.ts'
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
      return rule.fault ?? randomFault(operation, random)
    }
    return undefined
  }
}

function matches({ on, path }: FaultRule, operation: Operation): boolean {
  if (on !== undefined && !on.includes(operation.kind)) return false
  if (path === undefined) return true
  return typeof path === 'string' ? operation.path.includes(path) : path.test(operation.path)
}

const WRITE_ERRORS: readonly FsErrorCode[] = ['EIO', 'ENOSPC', 'EDQUOT']
const OPEN_ERRORS: readonly FsErrorCode[] = ['EIO', 'EMFILE', 'ENFILE']

/** Picks a random error, torn write or short transfer that this kind of operation can have. */
function randomFault({ kind, length }: Operation, random: Random): Fault {
  const dice = randomBelow(random, 3)
  if (kind === 'write') {
    const code = WRITE_ERRORS[randomBelow(random, WRITE_ERRORS.length)]!
    const bytes = randomBelow(random, Math.max(1, length))
    if (dice === 0) return { kind: 'tear', bytes, code }
    return dice === 1 ? { kind: 'short', bytes: bytes + 1 } : { kind: 'fail', code }
  }
  if (kind === 'read' && dice > 0)
    return { kind: 'short', bytes: 1 + randomBelow(random, length + 1) }
  if (kind === 'open')
    return { kind: 'fail', code: OPEN_ERRORS[randomBelow(random, OPEN_ERRORS.length)]! }
  const makesNames = kind === 'mkdir' || kind === 'rename'
  return { kind: 'fail', code: makesNames && dice > 0 ? 'ENOSPC' : 'EIO' }
}
