// Decodes a key or value as JSON that may be loaded again, possibly after jq has edited it, and
// checks whether that would give the same data.
import type { LossListener } from '../formats/cursor.ts'
import { InvalidRecord } from '../formats/errors.ts'
import type { SchemaType } from '../formats/format.ts'
import { type Json, jsonText } from '../formats/json.ts'
import type { ProtobufJsonOptions } from '../formats/protobuf/decoder.ts'
import { hasNumber, isRounded, LOSSLESS, QUOTED } from '../formats/representation.ts'
import type { Representation } from '../formats/representation.ts'

export interface CheckedJson {
  readonly name: string | undefined
  readonly json: string
  readonly isFaithful: boolean
}

export type CheckingDecoder = (
  bytes: Uint8Array,
  header: Uint8Array | undefined,
  isKey: boolean,
) => CheckedJson

interface CheckedFormat {
  readonly type: SchemaType
  readonly keepsNumbers?: boolean | undefined
  decoder(
    representation: Representation<Json>,
    checks: { readonly onLoss: LossListener; readonly protobuf: ProtobufJsonOptions },
  ): (bytes: Uint8Array, header?: Uint8Array) => { name?: string | undefined; value: Json }
  encoder(name: string | undefined): (value: Json) => Buffer
}

export function checkingDecoder(format: CheckedFormat): CheckingDecoder {
  const { type, keepsNumbers } = format
  let isLossy = false
  const decode = format.decoder(keepsNumbers ? LOSSLESS : QUOTED, {
    onLoss: () => void (isLossy = true),
    protobuf: { checksForms: true },
  })
  const encoders = new Map<string | undefined, (value: Json) => Buffer>()
  const encoded = (name: string | undefined, value: Json): Buffer | undefined => {
    if (!encoders.has(name)) encoders.set(name, format.encoder(name))
    try {
      return encoders.get(name)!(value)
    } catch (error) {
      if (error instanceof InvalidRecord) return undefined
      throw error
    }
  }
  return (bytes, header, isKey) => {
    isLossy = false
    const { name, value } = decode(bytes, header)
    if (type === 'JSON' && !keepsNumbers)
      isLossy ||= hasNumber(
        value,
        (number) => isRounded(number) || (isKey && isRespelt(number.text)),
      )
    // In a record, null stands for a tombstone or for no key.
    const again = isLossy || value === null ? undefined : encoded(name, value)
    // A key's bytes are its identity. With its ID in a header, it gets other bytes in any case.
    const isFaithful =
      again !== undefined && (!isKey || header !== undefined || again.equals(bytes))
    return { name, json: jsonText(value), isFaithful }
  }
}

/** Whether JavaScript or jq would write the number differently. jq writes 0.00001 as 1e-05. */
function isRespelt(text: string): boolean {
  return text !== String(Number(text)) || /e|^-?0\.0000/.test(text)
}
