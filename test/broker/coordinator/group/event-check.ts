// Checks after every operation of a group shard that its events describe exactly the change of its
// members, and that the operation's input can have each cause.
import { deepEqual, ok } from 'node:assert/strict'
import type { ShardState } from '../../../../src/broker/coordinator/group/shard-state.ts'
import type { groupMachine } from '../../../../src/broker/coordinator/group/shard.ts'
import type { GroupEvent } from '../../../../src/telemetry/broker-event.ts'

const EVICTION = /^(eviction-check|process-state|ghost)$/
const JOIN = /^(join|\w+-heartbeat)$/
/** The kinds of input or timer that can lead to each cause. */
const INPUTS: Record<string, RegExp> = {
  joined: JOIN,
  replaced: JOIN,
  'group-full': JOIN,
  left: /^(leave|\w+-heartbeat)$/,
  removed: /^leave$/,
  exited: EVICTION,
  disconnected: EVICTION,
  'session-timeout': /session$/,
  'rebalance-timeout': /(join|sync|rebalance)$/,
  'join-timeout': /^session$/,
}

export function withEventCheck(
  machine: typeof groupMachine,
  events: GroupEvent[],
): typeof groupMachine {
  return {
    ...machine,
    decide(state, input, context) {
      const members = membersOf(state)
      const decision = machine.decide(state, input, context)
      const trigger = input.kind === 'timer' ? input.key.split(':')[0]! : input.kind
      function applied(): GroupEvent[] {
        const reported = [...(decision.applied?.() ?? [])] as GroupEvent[]
        for (const event of reported) {
          events.push(event)
          if (event.kind === 'rebalanced') {
            ok(event.causes.length > 0, 'a rebalance has no cause')
            continue
          }
          const key = `${event.group} ${event.memberId}`
          ok(INPUTS[event.cause]!.test(trigger), `${trigger} cannot cause ${event.cause}`)
          ok(members.has(key) === (event.kind === 'member-left'), `repeated ${event.kind}`)
          if (!members.delete(key)) members.add(key)
        }
        deepEqual(members, membersOf(state))
        return reported
      }
      return { ...decision, applied }
    },
  }
}

function membersOf({ hard, soft }: ShardState): Set<string> {
  const all = new Set<string>()
  for (const [id, group] of hard.groups) {
    const { members } = group.type === 'classic' ? (soft.groups.get(id) ?? group.metadata) : group
    for (const { memberId } of members.values()) all.add(`${id} ${memberId}`)
  }
  return all
}
