// Generates the well-known Protobuf messages whose values have rules beyond their field types.
import { jsonOf } from '../formats/datum.ts'
import type { Json } from '../formats/json.ts'
import type { Draw } from './draw.ts'
import type { Place } from './place.ts'
import { dateFor, fractionFor, instantFor, textFor, unscaledFor } from './scalars.ts'

/** Returns undefined for any other message. */
export function wellKnownValue(fullName: string, place: Place, draw: Draw): Json | undefined {
  const { hint } = place
  switch (fullName) {
    case 'google.protobuf.Timestamp':
      return instantFor(hint, draw)
    case 'google.protobuf.Duration':
      return `${draw.integer(1, 600)}s`
    case 'google.protobuf.FieldMask':
      return textFor('word', draw)
    case 'google.protobuf.Value':
      return textFor(hint, draw)
    case 'google.protobuf.ListValue':
      return [textFor(hint, draw)]
    case 'google.protobuf.Struct':
      return new Map([[textFor('word', draw), textFor(hint, draw)]])
    case 'google.protobuf.Any':
      return jsonOf({
        '@type': 'type.googleapis.com/google.protobuf.StringValue',
        value: textFor('sentence', draw),
      })
    case 'google.type.Date': {
      const [year, month, day] = dateFor(hint, draw).split('-').map(Number)
      return jsonOf({ year, month, day })
    }
    case 'google.type.DateTime': {
      const numbers = instantFor(hint, draw).split(/\D/).map(Number)
      const [year, month, day, hours, minutes, seconds] = numbers
      return jsonOf({ year, month, day, hours, minutes, seconds, utc_offset: '0s' })
    }
    case 'google.type.Money':
      return jsonOf({
        currency_code: textFor('currency', draw),
        units: draw.integer(1, 500),
        nanos: draw.integer(0, 99) * 10_000_000,
      })
    case 'google.type.Color': {
      const [red, green, blue] = Array.from({ length: 3 }, () => draw.integer(0, 100) / 100)
      return jsonOf({ red, green, blue })
    }
    case 'google.type.Decimal':
      return jsonOf({ value: fractionFor(place, draw).text })
    case 'confluent.type.Decimal':
      return jsonOf({ value: unscaledFor(draw), precision: 5, scale: 2 })
    default:
      return undefined
  }
}
