// The requests, responses and errors of a REST port, in the format of Confluent's servers.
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
  /** The body as a stream, if the port treats this request as streaming. `body` is then empty. */
  readonly chunks?: AsyncIterable<Buffer> | undefined
  /** Returns a signal that is aborted when the client disconnects or closes its sending side. */
  readonly gone?: () => AbortSignal
}

/** The sender of a request, represented by its Kafka permissions. */
export interface RestUser {
  mayWrite(topic: string): boolean | Promise<boolean>
}

export interface RestResponse {
  /** Default: 200. */
  readonly status?: number
  readonly body: string
  /**
   * The content type. The default is the port's media type, or application/json if the client
   * accepts that but not the port's type.
   */
  readonly type?: string
}

export interface ServedResponse extends RestResponse {
  readonly location?: string
  /**
   * Further chunks to send after `body`. The next chunk is not requested while the response's write
   * buffer is full.
   */
  readonly more?: AsyncIterable<string>
}

/** Handles one request. To send an error response, it throws or rejects with a RestError. */
export type RestHandler<User = RestUser> = (
  request: RestRequest<User>,
) => ServedResponse | Promise<ServedResponse>

/** An error that is sent to the client as {"error_code": code, "message": message}. */
export class RestError extends Error {
  override readonly name = 'RestError'
  /** An HTTP status, optionally followed by two more digits. */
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

export function json(value: unknown): RestResponse {
  return { body: JSON.stringify(value) }
}

/**
 * Whether the query has `name=true`. The value is case-insensitive, because Python writes `True`.
 */
export function flagOf({ query }: RestRequest<unknown>, name: string): boolean {
  return query.get(name)?.toLowerCase() === 'true'
}

/**
 * Splits the target into path and query. It avoids `URL`, which would resolve the segments `.` and
 * `..`. Throws RestError.
 */
export function partsOf(target: string): { path: string[]; query: URLSearchParams } {
  const at = target.indexOf('?')
  const segments = (at === -1 ? target : target.slice(0, at)).split('/')
  try {
    return {
      path: segments.filter((segment) => segment !== '').map(decodeURIComponent),
      query: new URLSearchParams(at === -1 ? '' : target.slice(at + 1)),
    }
  } catch {
    throw new RestError(
      400,
      'The path contains invalid percent-encoding. Expected percent-encoded UTF-8.',
    )
  }
}
