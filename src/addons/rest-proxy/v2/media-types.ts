// The media types of API v2, which specifies the format of keys and values in Content-Type and
// Accept.
export const V2_FORMATS = ['BINARY', 'JSON', 'AVRO', 'JSONSCHEMA', 'PROTOBUF'] as const

export type V2Format = (typeof V2_FORMATS)[number]

export function mediaTypeOf(format: V2Format): string {
  return `application/vnd.kafka.${format.toLowerCase()}.v2+json`
}

export function formatsIn(header = ''): V2Format[] {
  return V2_FORMATS.filter((format) => header.toLowerCase().includes(mediaTypeOf(format)))
}
