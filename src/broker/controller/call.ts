// What a row of the table in `calls.ts` says about one request to the controller.
import type { Api, RequestOf, ResponseDraft, ResponseOf } from '../../../protocol/schema/message.ts'
import type { Surroundings } from '../machine/machine.ts'
import type { Operation, Rights } from './authorizer.ts'
import type { BrokerSessions } from './broker-sessions.ts'
import type { ControllerOptions } from './controller.ts'
import type { MutationQuota } from './mutation-quota.ts'
import type { MetadataRecord } from './records.ts'
import type { Refusal } from './refusals.ts'
import type { MetadataState } from './state.ts'

/** What the caller may see and do, as the authorizer says; everything where there is none. Rights
 * on what a request names are checked by its decision; one on the whole cluster was before. */
export type CallRights = Pick<Rights, 'may' | 'has'> & {
  /** undefined: the caller may change as many partitions as it likes. */
  readonly mutations?: MutationQuota | undefined
  /** The client sent the request to a controller listener, so no broker has validated it. */
  readonly isDirect?: boolean
}

/** What a decision has beside the metadata and the request. */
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
 * Who may send the request, and the right on the cluster that it needs. Neither has a default: a
 * broker passes on what is from clients, and what is from nodes speaks for a whole broker.
 */
export type Guard =
  | { readonly from: 'clients'; readonly right: Operation | 'on what it names' }
  | { readonly from: 'nodes'; readonly right: 'CLUSTER_ACTION' }

export type Served<A extends Api = Api> = Guard & {
  readonly api: A
  /** As `handle` takes them. */
  readonly versions: string
}

export interface Decision<A extends Api, Request, Refused = ResponseDraft<A>> {
  decide(state: MetadataState, request: Request, by: Deciding): Decided<ResponseOf<A>>
  /** Refuses every thing that the request names with one code. */
  readonly refuse: (request: Request, why: Refusal, version: number) => Refused
  /** Of a request that does nothing without time: the topics that it names. */
  topics?(request: Request): readonly string[]
}

export type Call<A extends Api, Request> = Served<A> & Decision<A, Request>

/** `Request` is the message, and what its handler adds to it. */
export function call<A extends Api, Request extends RequestOf<A> = RequestOf<A>>(
  api: A,
  versions: string,
  row: Guard & Decision<A, Request, Omit<ResponseDraft<A>, 'throttleTimeMs'>>,
): Call<A, Request> {
  const refuse = (request: Request, why: Refusal, version: number) =>
    ({ throttleTimeMs: 0, ...row.refuse(request, why, version) }) as ResponseDraft<A>
  return { api, versions, ...row, refuse }
}
