// Looks up the implementation of the consumer, share or streams protocol for a group or a record.
// Each protocol has its own folder.
import type { ModernProtocol } from './modern-protocol.ts'
import { consumerProtocol } from './consumer/protocol.ts'
import type { ProtocolRecordName } from './protocol-record.ts'
import type { ProtocolType } from './records.ts'
import { shareProtocol } from './share/protocol.ts'
import type { ShardState } from './shard-state.ts'
import { streamsProtocol } from './streams/protocol.ts'

const protocols: { readonly [Type in ProtocolType]: ModernProtocol } = {
  consumer: consumerProtocol,
  share: shareProtocol,
  streams: streamsProtocol,
}

export const modernProtocols: readonly ModernProtocol[] = Object.values(protocols)

/** Returns the group's protocol, or undefined if the group is a classic group or does not exist. */
export function modernProtocolOf(state: ShardState, groupId: string): ModernProtocol | undefined {
  const group = state.hard.groups.get(groupId)
  return group === undefined || group.type === 'classic' ? undefined : protocols[group.type]
}

export function protocolOfRecord(name: ProtocolRecordName): ModernProtocol {
  if (name.startsWith('Consumer')) return protocols.consumer
  return name.startsWith('Share') ? protocols.share : protocols.streams
}

export function protocolOfType(type: ProtocolType): ModernProtocol {
  return protocols[type]
}
