// Reads and writes request and response headers. The functions are hand-written for speed, and the
// two declared messages are used for tables and tests.
//
// Flexible versions use request header v2 and response header v1. Other versions use v1 and v0. The
// ApiVersions response always uses header v0, so that a client can read the response to a version
// that the broker does not support.
import { apiByKey } from '../api/index.ts'
import { int16, int32, message, string } from '../schema/index.ts'
import { Reader } from './reader.ts'
import type { Writer } from './writer.ts'

export const RequestHeader = message('RequestHeader', {
  versions: '1-2',
  flexible: '2+',
  fields: {
    requestApiKey: int16,
    requestApiVersion: int16,
    correlationId: int32,
    // The client id has an int16 length even in flexible versions.
    clientId: string.nullable().classic(),
  },
})

export const ResponseHeader = message('ResponseHeader', {
  versions: '0-1',
  flexible: '1+',
  fields: { correlationId: int32 },
})

export interface RequestHead {
  readonly apiKey: number
  readonly apiVersion: number
  readonly correlationId: number
  readonly clientId: string | null
  /** Index of the first byte of the body. */
  readonly bodyStart: number
}

/** A header object that is reused for many requests. */
export type ReusedHead = {
  -readonly [Field in Exclude<keyof RequestHead, 'bodyStart'>]: RequestHead[Field]
}

const API_VERSIONS = 18

/**
 * Reads a request header. `start` is the position after the frame's length. An unknown API key is
 * read with header v1, and an unknown higher version with the header of the highest known version.
 * Throws MalformedFrame.
 */
export function readRequestHeader(bytes: Uint8Array, start: number, end: number): RequestHead {
  const reader = new Reader(bytes, start, end)
  const head = { apiKey: 0, apiVersion: 0, correlationId: 0, clientId: null }
  readRequestHeaderInto(head, reader)
  return { ...head, bodyStart: reader.position }
}

/**
 * Like readRequestHeader, but fills in `head` and leaves the reader at the body. It allocates only
 * if the client id has changed.
 */
export function readRequestHeaderInto(head: ReusedHead, reader: Reader): void {
  head.apiKey = reader.int16('request header')
  head.apiVersion = reader.int16('request header')
  head.correlationId = reader.int32('request header')
  const length = reader.int16('clientId')
  if (length < 0) head.clientId = null
  else if (head.clientId !== null && reader.isNext(head.clientId, length)) {
    reader.skip(length, 'clientId')
  } else head.clientId = reader.string(length, 'clientId')
  if (requestHeaderVersion(head.apiKey, head.apiVersion) === 2) reader.skipTags('request header')
}

export function writeRequestHeader(writer: Writer, head: Omit<RequestHead, 'bodyStart'>): void {
  writer.int16(head.apiKey, 'apiKey')
  writer.int16(head.apiVersion, 'apiVersion')
  writer.int32(head.correlationId, 'correlationId')
  if (head.clientId === null) writer.int16(-1, 'clientId')
  else writer.classicString(head.clientId, 'clientId')
  if (requestHeaderVersion(head.apiKey, head.apiVersion) === 2) writer.uvarint(0)
}

/** Reads a response header and returns its correlation id. Leaves the reader at the body. */
export function readResponseHeader(reader: Reader, headerVersion: 0 | 1): number {
  const correlationId = reader.int32('correlationId')
  if (headerVersion === 1) reader.skipTags('response header')
  return correlationId
}

export function writeResponseHeader(
  writer: Writer,
  headerVersion: 0 | 1,
  correlationId: number,
): void {
  writer.int32(correlationId, 'correlationId')
  if (headerVersion === 1) writer.uvarint(0)
}

export function requestHeaderVersion(apiKey: number, apiVersion: number): 1 | 2 {
  return isFlexible(apiKey, apiVersion) ? 2 : 1
}

export function responseHeaderVersion(apiKey: number, apiVersion: number): 0 | 1 {
  return apiKey !== API_VERSIONS && isFlexible(apiKey, apiVersion) ? 1 : 0
}

function isFlexible(apiKey: number, apiVersion: number): boolean {
  const api = apiByKey(apiKey)
  return api !== undefined && apiVersion >= api.flexible
}
