// What may step between a client's request and its handler: a test that makes a broker fail on
// purpose, or asks what its client really sent. A broker without an interceptor compares with null
// once per request.
import type { Api } from '../../../protocol/schema/message.ts'
import type { Connection } from '../../net/connection.ts'

export interface ArrivedRequest {
  readonly api: Api
  readonly version: number
  readonly clientId: string | null
  readonly connection: Connection
  /** Decoded, and borrowed for the call: its bytes belong to the connection. What is changed in it
   * is what the handler gets. */
  readonly request: unknown
  /** Name of the topic with this id, for versions that name none. */
  readonly topicName: (id: string) => string | undefined
}

/** What becomes of a request. Without any field it is served as usual. */
export interface Intervention {
  /** The request is not served. 'hang': it gets no answer as long as the connection lives. */
  readonly refuse?: 'hang' | 'disconnect' | { readonly reply: unknown }
  /** Sees the reply before it is encoded, and returns the one to send. */
  readonly reply?: (reply: unknown) => unknown
  /** The reply is made and the connection closed in its place. */
  readonly loseReply?: boolean
  /** The reply is sent so much later. */
  readonly delayMs?: number
}

export interface Interceptor {
  arrived(request: ArrivedRequest): Intervention | null
}
