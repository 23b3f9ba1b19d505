// Requests, replies and errors of a REST port, as Confluent's servers have them. Knows no routes.
import type { IncomingHttpHeaders } from 'node:http'

export interface RestRequest<User = RestUser> {
  readonly method: string
  /** Path and query as they were sent. */
  readonly target: string
  /** The segments of the path, decoded, without empty ones. */
  readonly path: readonly string[]
  readonly query: URLSearchParams
  readonly headers: IncomingHttpHeaders
  readonly body: Buffer
  readonly user: User
  /** The body as it comes, where the port takes it for a stream; `body` is empty then. */
  readonly chunks?: AsyncIterable<Buffer> | undefined
  /** Makes a signal that is aborted when the client has gone or has closed its sending side. */
  readonly gone?: () => AbortSignal
}

/** Who has sent a request, by the rights that this user has in Kafka. */
export interface RestUser {
  mayWrite(topic: string): boolean | Promise<boolean>
}

export interface RestReply {
  /** Default: 200. */
  readonly status?: number
  readonly body: string
  /** Default: the port's own, or application/json for a client that accepts only that. */
  readonly type?: string
}

export interface ServedReply extends RestReply {
  readonly location?: string
  /** Follows `body`, and is asked for its next part when the client has taken the one before. */
  readonly more?: AsyncIterable<string>
}

/** Throws or rejects with RestError. */
export type RestHandler<User = RestUser> = (
  request: RestRequest<User>,
) => ServedReply | Promise<ServedReply>

/** Answered as {"error_code": code, "message": message}. */
export class RestError extends Error {
  override readonly name = 'RestError'
  /** A status of HTTP, or one with two more digits. */
  readonly errorCode: number

  constructor(errorCode: number, message: string) {
    super(message)
    this.errorCode = errorCode
  }

  get status(): number {
    return this.errorCode < 1000 ? this.errorCode : Math.floor(this.errorCode / 100)
  }
}

export type JsonObject = Readonly<Record<string, unknown>>

export function isJsonObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

export function json(value: unknown): RestReply {
  return { body: JSON.stringify(value) }
}

/** The body of a request. Throws RestError. */
export function jsonBodyOf({ body }: RestRequest): JsonObject {
  if (body.length === 0) throw new RestError(422, 'The request needs a JSON object as its body.')
  let value: unknown
  try {
    value = JSON.parse(body.toString())
  } catch (error) {
    throw new RestError(400, `The body is no JSON: ${(error as Error).message}`)
  }
  if (isJsonObject(value)) return value
  throw new RestError(400, 'The body is no JSON object.')
}

/** `?name=true`, in any case: Python writes True. */
export function flagOf({ query }: RestRequest<unknown>, name: string): boolean {
  return query.get(name)?.toLowerCase() === 'true'
}
