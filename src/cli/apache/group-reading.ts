// What the properties of Java's consumer mean to the tools that read records.
import { randomUuid } from '../../../base/uuid.ts'
import { Codecs } from '../../../protocol/records/index.ts'
import { GroupReader, type GroupReaderOptions, NoOffset } from '../../client/group-reader.ts'
import { type Client, ConsumerProtocolMember, GroupMember } from '../../client/index.ts'
import { durationMs } from '../../config/duration.ts'
import type { CommandContext } from '../context.ts'
import { ToolFailure, ToolRefusal } from './options.ts'

export interface ConsumerSettings extends Pick<
  GroupReaderOptions,
  'reset' | 'commits' | 'onlyCommitted'
> {
  readonly protocol: 'classic' | 'consumer'
  /** Who shares out the partitions in the consumer protocol: `uniform` or `range`. */
  readonly assignor: string | undefined
}

/** With Java's defaults. Throws ToolFailure. */
export function consumerSettings(
  { clock }: CommandContext,
  properties: ReadonlyMap<string, string>,
): ConsumerSettings {
  const get = (name: string, usual: string): string => properties.get(name)?.trim() ?? usual
  const oneOf = (name: string, allowed: readonly string[], rule: string): string => {
    const text = get(name, allowed[0]!)
    if (allowed.includes(text.toLowerCase())) return text.toLowerCase()
    throw invalid(name, text, rule)
  }
  const levels = ['read_uncommitted', 'read_committed']
  const level = oneOf('isolation.level', levels, `String must be one of: ${levels.join(', ')}`)
  const protocols = 'String must be one of (case insensitive): CONSUMER, CLASSIC'
  const isClassic = oneOf('group.protocol', ['classic', 'consumer'], protocols) === 'classic'
  const truth = 'Expected value to be either true or false'
  return {
    reset: resetOf(get('auto.offset.reset', 'latest'), () => clock.now()),
    commits: oneOf('enable.auto.commit', ['true', 'false'], truth) === 'true',
    onlyCommitted: level === 'read_committed',
    protocol: isClassic ? 'classic' : 'consumer',
    assignor: properties.get('group.remote.assignor'),
  }
}

function resetOf(text: string, now: () => number): ConsumerSettings['reset'] {
  if (text === 'earliest' || text === 'latest') return () => text
  if (text === 'none') return () => undefined
  const ms = durationMs(/^by_duration:(.*)$/.exec(text)?.[1] ?? '')
  if (ms !== undefined) return () => ({ timestamp: Math.max(0, Math.round(now() - ms)) })
  const allowed = 'allowed are earliest, latest, none and by_duration:PnDTnHnMn.nS'
  throw invalid('auto.offset.reset', text, allowed)
}

function invalid(name: string, text: string, rule: string): ToolFailure {
  return new ToolFailure(`Invalid value ${text} for configuration ${name}: ${rule}`)
}

/** Reads until the signal is aborted. */
export async function readInGroup(
  { random, error }: CommandContext,
  client: Client,
  { protocol, assignor, ...settings }: ConsumerSettings,
  reading: Pick<GroupReaderOptions, 'groupId' | 'topics' | 'signal' | 'take'>,
): Promise<void> {
  const reader = new GroupReader(client, {
    ...settings,
    ...reading,
    codecs: new Codecs(),
    memberFor: (topics) => {
      if (protocol === 'classic') return new GroupMember(client, reading.groupId, topics)
      const wish = { memberId: randomUuid(random), topics, ...(assignor && { assignor }) }
      return new ConsumerProtocolMember(client, reading.groupId, wish)
    },
    warn: (sentence) => error(`WARN ${sentence}\n`),
  })
  try {
    await reader.read()
  } catch (failure) {
    if (!(failure instanceof NoOffset)) throw failure
    throw new ToolRefusal(
      'org.apache.kafka.clients.consumer.NoOffsetForPartitionException: Undefined offset with no ' +
        `reset policy for partitions: [${failure.partitions.join(', ')}]`,
    )
  }
}
