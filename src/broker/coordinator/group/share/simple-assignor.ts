// The assignor of share groups: every partition goes to at least one member, every member gets the
// same number of them, give or take one, and what a member has it keeps as far as that allows.
import type { Uuid } from '../../../../../base/uuid.ts'
import type { Assignment } from '../modern/assignment.ts'
import type { Candidate } from '../modern/assignor.ts'

interface Place {
  readonly topicId: Uuid
  readonly partition: number
}

interface Share {
  readonly member: Candidate
  /** Partitions that it is to have. */
  readonly size: number
  readonly partitions: Set<Place>
}

/** `partitionsOf` gives those that may be assigned. */
export function assignSimply(
  members: readonly Candidate[],
  partitionsOf: (topicId: Uuid) => readonly number[],
): ReadonlyMap<string, Assignment> {
  const assigned = new Map<string, Map<Uuid, Set<number>>>()
  for (const { memberId } of members) assigned.set(memberId, new Map())
  for (const topicIds of assignedTogether(members)) {
    const subscribers = members.filter(({ topicIds: theirs }) => theirs.has(topicIds[0]!))
    const places = topicIds.flatMap((topicId) =>
      partitionsOf(topicId).map((partition) => ({ topicId, partition })),
    )
    for (const { member, partitions } of spread(subscribers, places)) {
      const theirs = assigned.get(member.memberId)!
      for (const { topicId, partition } of partitions) {
        const ofTopic = theirs.get(topicId) ?? new Set()
        theirs.set(topicId, ofTopic.add(partition))
      }
    }
  }
  return assigned
}

/** All topics at once where every member subscribes to the same ones, else each by itself. */
function assignedTogether(members: readonly Candidate[]): Uuid[][] {
  const all = new Set(members.flatMap(({ topicIds }) => [...topicIds]))
  if (all.size === 0) return []
  const isSame = members.every(({ topicIds }) => topicIds.size === all.size)
  return isSame ? [[...all]] : Array.from(all, (topicId) => [topicId])
}

function spread(members: readonly Candidate[], places: readonly Place[]): readonly Share[] {
  if (places.length === 0) return []
  const perPlace = Math.ceil(members.length / places.length)
  const perMember = (perPlace * places.length) / members.length
  const shares: Share[] = members.map((member, i) => ({
    member,
    size: Math.ceil(perMember * (i + 1)) - Math.ceil(perMember * i),
    partitions: new Set(),
  }))
  const sharers = new Map(places.map((place) => [place, 0]))
  const give = (share: Share, place: Place): void => {
    share.partitions.add(place)
    sharers.set(place, sharers.get(place)! + 1)
  }
  for (const share of shares) {
    for (const place of places) {
      if (share.partitions.size === share.size) break
      const had = share.member.assignment.get(place.topicId)?.has(place.partition) === true
      if (had && sharers.get(place)! < perPlace) give(share, place)
    }
  }
  let open = shares.filter(({ partitions, size }) => partitions.size < size)
  // The places with the fewest sharers first, so that none is left without one.
  for (let count = 0; count < perPlace; count++) {
    for (const place of places) {
      if (sharers.get(place)! !== count) continue
      const next = open.findIndex(({ partitions }) => !partitions.has(place))
      if (next < 0) continue
      const share = open[next]!
      give(share, place)
      // Whoever got one goes to the end of the line.
      open = [...open.slice(0, next), ...open.slice(next + 1)]
      if (share.partitions.size < share.size) open.push(share)
    }
  }
  return shares
}
