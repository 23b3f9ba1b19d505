// The algorithm of the Java client's `range` assignor, for libraries that do not include it.
// Members are sorted by ID and get consecutive partitions. If the partitions do not divide evenly,
// the first members get one extra.

/** `members` has each member's ID and topics. `counts` maps each topic to its partition count. */
export function rangesOf(members, counts) {
  const assigned = members.map(({ memberId }) => ({ memberId, assignment: {} }))
  for (const [topic, count] of counts) {
    const owners = members
      .filter(({ topics }) => topics.includes(topic))
      .map(({ memberId }) => memberId)
      .sort()
    let next = 0
    for (const [index, owner] of owners.entries()) {
      const size = Math.floor(count / owners.length) + (index < count % owners.length ? 1 : 0)
      const partitions = Array.from({ length: size }, () => next++)
      const { assignment } = assigned.find(({ memberId }) => memberId === owner)
      if (size > 0) assignment[topic] = partitions
    }
  }
  return assigned
}
