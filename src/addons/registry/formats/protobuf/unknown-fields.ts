// The fields of a decoded Protobuf message that its schema lacks. They travel with the value under
// a symbol, which `{ ...value }` copies and JSON ignores, so that the encoder can write them back.

export interface UnknownFields {
  /** The full name of the message type. In any other type, the numbers have another meaning. */
  readonly owner: string
  /** The bytes of each field include its tag. */
  readonly fields: { readonly number: number; readonly bytes: Uint8Array }[]
}

const UNKNOWN_FIELDS = Symbol.for('samsa.protobuf.unknownFields')

interface Carrier {
  [UNKNOWN_FIELDS]?: UnknownFields
}

export function unknownFieldsOf(message: object): UnknownFields | undefined {
  return (message as Carrier)[UNKNOWN_FIELDS]
}

export function withUnknownFields<Message extends object>(
  message: Message,
  unknown: UnknownFields | undefined,
): Message {
  if (unknown !== undefined) (message as Carrier)[UNKNOWN_FIELDS] = unknown
  return message
}
