// The types that describe one controller request in the table in `calls.ts`.
import type { Api, RequestOf, ResponseDraft, ResponseOf } from '../../../protocol/schema/message.ts'
import type { Surroundings } from '../machine/machine.ts'
import type { Operation, Rights } from './authorizer.ts'
import type { BrokerSessions } from './broker-sessions.ts'
import type { ControllerOptions } from './controller.ts'
import type { MutationQuota } from './mutation-quota.ts'
import type { MetadataRecord } from './records.ts'
import type { Refusal } from './refusals.ts'
import type { MetadataState } from './state.ts'

/**
 * The caller's permissions, which allow everything if there is no authorizer. Cluster-level
 * permissions are checked before the request reaches the controller. Permissions on individual
 * resources are checked in `decide`.
 */
export type CallRights = Pick<Rights, 'may' | 'has'> & {
  /** The caller's controller mutation quota, or undefined if it is unlimited. */
  readonly mutations?: MutationQuota | undefined
  /** The client sent the request to a controller listener, so no broker has validated it. */
  readonly isDirect?: boolean
}

/** The context that `decide` receives in addition to the metadata and the request. */
export interface Deciding {
  readonly options: ControllerOptions
  readonly around: Surroundings<null>
  readonly sessions: BrokerSessions
  readonly rights: CallRights
}

export interface Decided<Reply> {
  readonly records: readonly MetadataRecord[]
  readonly reply: Reply
}

/**
 * Specifies who may send the request and which cluster permission it needs. Neither field has a
 * default, because both affect security: brokers forward requests from clients, and a request from
 * a node acts for a whole broker.
 */
export type Guard =
  | { readonly from: 'clients'; readonly right: Operation | 'on what it names' }
  | { readonly from: 'nodes'; readonly right: 'CLUSTER_ACTION' }

export type Served<A extends Api = Api> = Guard & {
  readonly api: A
  /** The supported version range, in the format that `handle` takes. */
  readonly versions: string
}

export interface Decision<A extends Api, Request, Refused = ResponseDraft<A>> {
  decide(state: MetadataState, request: Request, by: Deciding): Decided<ResponseOf<A>>
  /** Builds a response that fails every item in the request with the same error. */
  readonly refuse: (request: Request, why: Refusal, version: number) => Refused
  /**
   * Returns the topics in the request. Defined only for requests that fail without being executed
   * if their timeout is zero or negative.
   */
  topics?(request: Request): readonly string[]
}

export type Call<A extends Api, Request> = Served<A> & Decision<A, Request>

/**
 * Defines one table entry. `Request` is the decoded request plus any fields that its handler adds.
 */
export function call<A extends Api, Request extends RequestOf<A> = RequestOf<A>>(
  api: A,
  versions: string,
  row: Guard & Decision<A, Request, Omit<ResponseDraft<A>, 'throttleTimeMs'>>,
): Call<A, Request> {
  const refuse = (request: Request, why: Refusal, version: number) =>
    ({ throttleTimeMs: 0, ...row.refuse(request, why, version) }) as ResponseDraft<A>
  return { api, versions, ...row, refuse }
}
