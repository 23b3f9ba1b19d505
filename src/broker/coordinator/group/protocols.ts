// Looks up the implementation of the consumer, share or streams protocol for a group or a record.
// Each protocol has its own folder.
import type { OtherProtocol } from './other-protocol.ts'
import { consumerProtocol } from './consumer/protocol.ts'
import type { ProtocolRecordName } from './protocol-record.ts'
import type { ProtocolType } from './records.ts'
import { shareProtocol } from './share/protocol.ts'
import type { ShardState } from './shard-state.ts'
import { streamsProtocol } from './streams/protocol.ts'

const protocols: { readonly [Type in ProtocolType]: OtherProtocol } = {
  consumer: consumerProtocol,
  share: shareProtocol,
  streams: streamsProtocol,
}

export const otherProtocols: readonly OtherProtocol[] = Object.values(protocols)

/** Returns the group's protocol, or undefined if the group is a classic group or does not exist. */
export function otherProtocolOf(state: ShardState, groupId: string): OtherProtocol | undefined {
  const group = state.hard.groups.get(groupId)
  return group === undefined || group.type === 'classic' ? undefined : protocols[group.type]
}

export function protocolOfRecord(name: ProtocolRecordName): OtherProtocol {
  if (name.startsWith('Consumer')) return protocols.consumer
  return name.startsWith('Share') ? protocols.share : protocols.streams
}

export function protocolOfType(type: ProtocolType): OtherProtocol {
  return protocols[type]
}
