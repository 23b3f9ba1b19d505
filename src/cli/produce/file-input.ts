// `samsa produce --format` reads standard input with the reader of record files.
import type { Alarm } from '../../../base/clock.ts'
import { printableLines } from '../../../base/printable.ts'
import { ImportFormatError } from '../../addons/record-files/fields.ts'
import type { RecordForm } from '../../addons/record-files/form.ts'
import { MAX_UNCHECKED_VALUES } from '../../addons/record-files/values.ts'
import { fileReader, type InputState } from '../../addons/record-files/record-file.ts'
import type { TopicCopy } from '../../addons/record-files/topic-copy.ts'
import { StartFailure } from '../../../base/start-failure.ts'
import type { CommandContext } from '../shared/context.ts'
import { MAX_LINE_BYTES } from '../shared/lines.ts'
import { type ReadRecord, resolvedBatches } from './deferred-records.ts'
import type { DeferredStop } from './deferred-stop.ts'
import type { Encoders } from './encoders.ts'
import { optionsAdvice } from './form-options.ts'
import { encodedRecord } from './json-input.ts'
import type { InputRecord } from './sender.ts'
import { timedChunks } from './slow-input.ts'

const WAITING_NOTICE_MS = 3000

export interface FileInputOptions {
  readonly encoders: Encoders
  readonly copy: TopicCopy
  readonly lookUpSizeLimit: () => Promise<number>
  readonly stop: DeferredStop
  readonly outcome?: ReadOutcome
}

/** The facts for the closing line, which the reader fills in. */
export interface ReadOutcome {
  columns?: readonly string[]
  /** Whether an error has advised other options. */
  hasAdvice?: boolean
}

/**
 * Yields the records of each chunk. They are parsed while the caller iterates, so that each is
 * garbage before the next collection. Iterating throws StartFailure if the rest cannot be read.
 */
export async function* fileRecords(
  context: CommandContext,
  form: RecordForm,
  { encoders, copy, lookUpSizeLimit, stop, outcome = {} }: FileInputOptions,
): AsyncGenerator<Iterable<InputRecord>> {
  let sizeLimit: number | undefined
  let bytesSinceRecord = 0
  let notice: Alarm | undefined
  let hasRecord = false
  const read = fileReader({
    name: '',
    form,
    formats:
      form.format === 'avro' ? await import('../../addons/registry/bundled-formats.ts') : undefined,
    schemaTypes: form.format === 'table' ? encoders.writers.value?.columnTypes?.() : undefined,
    maxCharacters: MAX_LINE_BYTES,
    maxRecordBytes: () => sizeLimit ?? Infinity,
    onColumns: (names) => (outcome.columns = names),
    warn: (message, line) => context.error(`samsa: line ${line}: ${printableLines(message)}\n`),
  })
  function* recordsIn(
    chunk: Uint8Array,
    isLast: boolean,
    state: InputState,
  ): Generator<ReadRecord> {
    const nowMs = context.clock.now()
    try {
      const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.length)
      for (const entry of read(bytes, isLast, state)) {
        hasRecord = true
        if (entry instanceof ImportFormatError) outcome.hasAdvice ||= entry.fix !== undefined
        stop.release()
        bytesSinceRecord = chunk.length
        const record =
          entry instanceof ImportFormatError
            ? new Error(importErrorText(entry))
            : encodedRecord(entry, nowMs, { encoders, copy })
        yield { line: entry.line!, record }
      }
    } catch (error) {
      if (!(error instanceof ImportFormatError)) throw error
      outcome.hasAdvice ||= error.fix !== undefined
      if (state === 'interrupted') {
        yield { line: error.line ?? 1, record: new Error(importErrorText(error)) }
        return
      }
      const place = error.line === undefined ? 'the input' : `the input from line ${error.line} on`
      throw new StartFailure(`Cannot read ${place}. ${importErrorText(error)}`)
    }
  }
  const warnIfWaiting = (): void => {
    if (!hasRecord) context.error(waitingNotice(form))
  }
  try {
    for await (const { chunk, isSlow } of timedChunks(stop.input(), context.clock)) {
      notice ??= context.clock.at(context.clock.monotonic() + WAITING_NOTICE_MS, warnIfWaiting)
      bytesSinceRecord += chunk.length
      // Only a large item is worth the requests.
      if (bytesSinceRecord > MAX_UNCHECKED_VALUES) sizeLimit ??= await lookUpSizeLimit()
      yield* resolvedBatches(recordsIn(chunk, false, isSlow ? 'slow' : 'flowing'))
      stop.defer()
    }
  } finally {
    notice?.cancel()
  }
  const state = stop.signal === undefined ? 'flowing' : 'interrupted'
  yield* resolvedBatches(recordsIn(new Uint8Array(), true, state))
}

function waitingNotice({ format }: RecordForm): string {
  const advice =
    format === 'table'
      ? ' To skip the detection, pass --separator with --header-line or --columns.'
      : ''
  return (
    'samsa: Nothing has been sent yet. Waiting for more input, to detect its layout and read the ' +
    `first record.${advice}\n`
  )
}

function importErrorText({ withoutLine, fix, otherFix }: ImportFormatError): string {
  return withoutLine + optionsAdvice(fix, otherFix)
}
