// What time does to members of consumer and streams groups: each has a session, and a rebalance
// timeout while others wait for what it has to give up. A member that lets one pass is expelled.
import type { TimerName, Turn } from '../shard-state.ts'
import { judgeMemberTimer } from './member-timers.ts'
import type { ModernGroup } from './modern-group.ts'

type GroupOf<Member> = ModernGroup & { readonly members: ReadonlyMap<string, Member> }

export interface Sessions<Group, Member> {
  /** Starts the session anew, and the rebalance timeout if the member has something to give up. */
  restart(turn: Turn, groupId: string, member: Member): void
  /** Whether the timer is a rebalance timeout, and the member has given up what it had to. */
  isOutdated(timer: TimerName, member: Member): boolean
  expel(turn: Turn, group: Group, memberId: string): void
}

/** After a load: nobody could send a heartbeat meanwhile. */
export function restartSessions<Group extends GroupOf<Member>, Member>(
  turn: Turn,
  groups: Iterable<Group>,
  sessions: Sessions<Group, Member>,
): void {
  for (const { groupId, members } of groups) {
    for (const member of members.values()) sessions.restart(turn, groupId, member)
  }
}

export function memberTimerFired<Group extends GroupOf<Member>, Member>(
  turn: Turn,
  timer: TimerName,
  group: Group | undefined,
  sessions: Sessions<Group, Member>,
): void {
  const verdict = judgeMemberTimer(turn, timer)
  const member = group?.members.get(timer.memberId)
  if (verdict === 'early' || group === undefined || member === undefined) return
  if (verdict === 'suspended') sessions.restart(turn, group.groupId, member)
  else if (!sessions.isOutdated(timer, member)) sessions.expel(turn, group, timer.memberId)
}
