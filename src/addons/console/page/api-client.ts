// The page's API client, for single responses and for streams of lines. An error response is thrown
// as an ApiError with the server's message.
import {
  type ResponseOf,
  type Calls,
  type LineOf,
  type ErrorResponse,
  isChange,
} from '../contract.ts'
import { ROOT } from './routing.ts'
import { NoResponseError } from './no-response.ts'

type UnaryCall = {
  [Name in keyof Calls]: Calls[Name] extends { response: unknown } ? Name : never
}[keyof Calls]
type StreamingCall = Exclude<keyof Calls, UnaryCall>

class ApiError extends Error {
  readonly code: ErrorResponse['code']

  constructor({ error, code }: ErrorResponse) {
    super(error)
    this.code = code
  }
}

export async function callApi<Name extends UnaryCall>(
  name: Name,
  requested: Calls[Name]['request'],
  signal?: AbortSignal,
): Promise<ResponseOf<Name>> {
  const response = await send(name, requested, signal)
  return (await response.json().catch(noResponseTo(name))) as ResponseOf<Name>
}

/**
 * Calls the callback for each streamed line, and resolves after the last one. Aborting the signal
 * ends the stream without an error.
 */
export async function listen<Name extends StreamingCall>(
  name: Name,
  requested: Calls[Name]['request'],
  signal: AbortSignal,
  onLine: (line: LineOf<Name>) => void,
): Promise<void> {
  try {
    const response = await send(name, requested, signal)
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader()
    let rest = ''
    for (;;) {
      const { value, done } = await reader.read().catch(noResponseTo(name))
      if (done) return
      const lines = (rest + value).split('\n')
      rest = lines.pop()!
      for (const text of lines) {
        const line = JSON.parse(text) as LineOf<Name> | ErrorResponse
        if (typeof line === 'object' && line !== null && 'error' in line) {
          throw new ApiError(line)
        }
        onLine(line)
      }
    }
  } catch (error) {
    if (!signal.aborted) throw error
  }
}

async function send(
  name: keyof Calls,
  requested: unknown,
  signal?: AbortSignal,
): Promise<Response> {
  let response
  try {
    response = await fetch(`${name === 'clusters' ? '' : ROOT}/api/${name}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(requested),
      ...(signal === undefined ? {} : { signal }),
    })
  } catch (error) {
    if (signal?.aborted === true) throw error
    return noResponseTo(name)(error)
  }
  if (response.ok) return response
  // A body that is not JSON comes from a proxy, which may have forwarded the request.
  throw new ApiError((await response.json().catch(noResponseTo(name))) as ErrorResponse)
}

function noResponseTo(name: keyof Calls): (cause: unknown) => never {
  return (cause) => {
    throw new NoResponseError(cause, isChange(name))
  }
}

/** Returns the fields with which a list or search keeps an error in its state. */
export function failureOf(error: unknown): { error: string; errorCode: ErrorResponse['code'] } {
  const errorCode = error instanceof ApiError ? error.code : undefined
  return { error: errorMessageOf(error), errorCode }
}

export function errorMessageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error)
}
