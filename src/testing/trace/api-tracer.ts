// What the tracers of the individual APIs share.
import { joinShortened } from '../../../base/number-text.ts'
import { errorName, errors } from '../../../protocol/errors.ts'
import type { ArrivedRequest } from '../../broker/handlers/dispatch/interceptor.ts'

/** Receives the response. `isLost` means that a fault keeps it from reaching the client. */
export type ResponseListener = (response: unknown, isLost: boolean) => void

/** A topic in a request or response. The field that identifies it depends on API and version. */
export interface NamedTopic {
  readonly name?: string
  readonly topic?: string
  readonly topicId?: string
}

/** Returns the group for which a Fetch request reads a partition, if that is certain. */
export type GroupOf = (fetch: ArrivedRequest, topic: string, index: number) => string | undefined

const MAX_LISTED = 12

export function nameOf({ topicName }: ArrivedRequest, named: NamedTopic): string {
  const { name, topic, topicId = '' } = named
  return name || topic || (topicName(topicId) ?? topicId)
}

export function errorOf(errorCode: number = errors.NONE): string | undefined {
  return errorCode === errors.NONE ? undefined : errorName(errorCode)
}

export function listText(items: readonly string[]): string {
  return joinShortened(items, MAX_LISTED)
}

export function distinctTopics(items: readonly { readonly topic: string }[]): string[] {
  return [...new Set(items.map(({ topic }) => topic))]
}
