// Whole frames for small clients and servers. These functions favor convenience, and allocate for
// every message, so the broker uses the functions in wire/ instead.
import { reader, writer } from './schema/codec.ts'
import type { Api, RequestDraft, ResponseDraft, ResponseOf } from './schema/message.ts'
import { beginFrame, endFrame, frameLength, LENGTH_BYTES } from './wire/frame.ts'
import {
  readResponseHeader,
  responseHeaderVersion,
  writeRequestHeader,
  writeResponseHeader,
} from './wire/header.ts'
import { MalformedFrame, Reader } from './wire/reader.ts'
import { Writer } from './wire/writer.ts'

/**
 * Splits a stream, such as a socket, into frames, and yields each without its length. Throws
 * MalformedFrame if a length is negative or above `maxBytes`, or if the stream ends inside a frame.
 */
export async function* readFrames(
  stream: AsyncIterable<Uint8Array>,
  maxBytes: number,
): AsyncGenerator<Buffer, void> {
  let chunks: Uint8Array[] = []
  let size = 0
  let needed = LENGTH_BYTES
  for await (const chunk of stream) {
    chunks.push(chunk)
    size += chunk.length
    if (size < needed) continue
    let rest = Buffer.concat(chunks)
    for (;;) {
      needed = LENGTH_BYTES + (rest.length < LENGTH_BYTES ? 0 : frameLength(rest, 0, maxBytes))
      if (rest.length < needed) break
      yield rest.subarray(LENGTH_BYTES, needed)
      rest = rest.subarray(needed)
    }
    chunks = [rest]
    size = rest.length
  }
  if (size > 0) throw new MalformedFrame(`The stream ended after ${size} of ${needed} bytes`)
}

/** Encodes a request with its length and header. Throws Unencodable. */
export function encodeRequest<A extends Api>(
  api: A,
  version: number,
  header: { readonly correlationId: number; readonly clientId?: string | null },
  request: RequestDraft<A>,
): Buffer {
  const { correlationId, clientId = null } = header
  return encodeFrame((target) => {
    writeRequestHeader(target, { apiKey: api.key, apiVersion: version, correlationId, clientId })
    writer<A['request']['fields']>(api.request, version)(target, request)
  })
}

/** Encodes a response with its length and header. Throws Unencodable. */
export function encodeResponse<A extends Api>(
  api: A,
  version: number,
  correlationId: number,
  response: ResponseDraft<A>,
): Buffer {
  return encodeFrame((target) => {
    writeResponseHeader(target, responseHeaderVersion(api.key, version), correlationId)
    writer<A['response']['fields']>(api.response, version)(target, response)
  })
}

/** Decodes a frame from `readFrames`. Throws MalformedFrame. */
export function decodeResponse<A extends Api>(
  api: A,
  version: number,
  frame: Uint8Array,
): { readonly correlationId: number; readonly response: ResponseOf<A> } {
  const source = new Reader(frame)
  const correlationId = readResponseHeader(source, responseHeaderVersion(api.key, version))
  const response = reader<A['response']['fields']>(api.response, version)(source)
  source.expectEnd(api.response.name)
  return { correlationId, response }
}

function encodeFrame(write: (target: Writer) => void): Buffer {
  const target = new Writer(1024)
  const mark = beginFrame(target)
  write(target)
  endFrame(target, mark)
  return target.toBuffer()
}
