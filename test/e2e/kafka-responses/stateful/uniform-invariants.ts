// The properties of a correct target assignment of the uniform assignor.

export interface Target {
  readonly memberId: string
  /** The partitions of the member's subscribed topics, in the same order for all members. */
  readonly eligible: readonly string[]
  readonly assigned: readonly string[]
}

/** Checks the assignment `targets`, which the assignor computed from the assignment `before`. */
export function uniformInvariants(targets: readonly Target[], before: readonly Target[]) {
  const all = targets.flatMap(({ assigned }) => assigned)
  const isHomogeneous = new Set(targets.map(({ eligible }) => eligible.join())).size === 1
  // No partition could move to a subscriber that has at least two partitions fewer.
  const isBalanced = targets.every(({ assigned }) =>
    targets.every(
      (other) =>
        other.assigned.length >= assigned.length - 1 || countCommon(assigned, other.eligible) === 0,
    ),
  )
  return {
    isComplete: targets.every(({ eligible }) => countCommon(eligible, all) === eligible.length),
    isExclusive: new Set(all).size === all.length,
    isSubscribed: targets.every(
      ({ assigned, eligible }) => countCommon(assigned, eligible) === assigned.length,
    ),
    ...(isHomogeneous
      ? { isEven: isBalanced, isSticky: isSticky(targets, before) }
      : { isBalanced }),
  }
}

/** Returns whether members with equal subscriptions keep as many partitions as an even split allows. */
function isSticky(targets: readonly Target[], before: readonly Target[]): boolean {
  const total = targets[0]!.eligible.length
  const quota = Math.floor(total / targets.length)
  let extras = total % targets.length
  let needlessMoves = 0
  for (const { memberId, eligible, assigned } of targets) {
    const previous = before.find((target) => target.memberId === memberId)?.assigned ?? []
    const keepable = countCommon(previous, eligible)
    const limit = keepable > quota && extras-- > 0 ? quota + 1 : quota
    needlessMoves += Math.min(keepable, limit) - countCommon(previous, assigned)
  }
  return needlessMoves <= 0
}

function countCommon(left: readonly string[], right: readonly string[]): number {
  return left.filter((partition) => right.includes(partition)).length
}
