// Rejects input of `samsa produce` without --format whose lines are not records, before the first
// one is sent.
import { usageFailure } from '../../../base/start-failure.ts'
import { isAvroFile } from '../../addons/record-files/avro-file.ts'
import { dumpToolOf, objectIn } from '../../addons/record-files/dumps.ts'
import { describeBinary } from '../../addons/record-files/file-format.ts'
import { exportFormatOf } from '../../addons/record-files/tool-exports.ts'

/** JSON that cannot end on its line, such as `{` or `[{"id": 1,`. */
const OPEN_JSON = /^\s*(?:(?:\[\s*)?[[{]|(?:\{\s*"|\[\s*[{"]).*[,[{])\s*$/
const CONTINUED_JSON = /^(?:\s+\S|["{}\]])/
/** The fields that `samsa consume --json` prints. */
const OWN_FIELDS =
  /^topic partition offset timestamp key value headers( (key|value)Schema)*( source)?$/
const AS_LINES = 'To send each line as it is, pass --format lines.'

/** Throws StartFailure if the input starts like a binary file. */
export function checkFirstBytes(start: Uint8Array): void {
  if (isAvroFile(start)) {
    throw usageFailure('The input is an Avro container file, not lines. Pass --format avro.')
  }
  // Confluent's wire format: a zero byte, and a schema ID below 2^24.
  if (
    start[0] === 0 &&
    start[1] === 0 &&
    start.subarray(2, 5).some((byte) => byte !== 0) &&
    start.length > 5
  ) {
    throw usageFailure(
      'The input starts with a schema ID, so its records can contain line breaks. To copy them, ' +
        'pass --json to both samsa consume and samsa produce.',
    )
  }
  const binary = describeBinary(start)
  if (binary === undefined) return
  throw usageFailure(
    `The input is ${binary} To send binary data as one record, pass --json and a line such as ` +
      '{"value":{"base64":"..."}}.',
  )
}

/** Holds the first line back while it may be the start of a longer JSON value. */
export class LineCheck {
  readonly #isJson: boolean
  #held: Uint8Array[] | undefined = []

  /** `isJson` says that each line is meant to be a JSON record. */
  constructor(isJson: boolean) {
    this.#isJson = isJson
  }

  /** Returns the lines that may be sent. Throws StartFailure. */
  take(lines: Uint8Array[], isLast: boolean): Uint8Array[] {
    if (this.#held === undefined) return lines
    const all = this.#held.concat(lines)
    const [first, second] = all.slice(0, 2).map((line) => Buffer.from(line).toString())
    const isOpen = first !== undefined && OPEN_JSON.test(first)
    if (!isLast && (first === undefined || (isOpen && second === undefined))) {
      this.#held = all
      return []
    }
    this.#held = undefined
    if (isOpen && CONTINUED_JSON.test(second ?? '')) throw this.#severalLinesFailure()
    if (!this.#isJson && first !== undefined) rejectDump(first)
    return all
  }

  #severalLinesFailure(): Error {
    const advice = this.#isJson
      ? 'Pass --format records instead of --json.'
      : `To send each object, or each item of an array, pass --format values. ${AS_LINES}`
    return usageFailure(`The input is JSON that spans several lines. ${advice}`)
  }
}

function rejectDump(line: string): void {
  if (!/^\s*\{.*"offset"/is.test(line)) return
  const isOwn = OWN_FIELDS.test(Object.keys(objectIn(line)).join(' '))
  if (!isOwn && (dumpToolOf(line) ?? exportFormatOf(line)) === undefined) return
  throw usageFailure(
    'The input is a dump of a topic. To restore its keys, values and headers, pass ' +
      `${isOwn ? '--json' : '--format records'}. ${AS_LINES}`,
  )
}
