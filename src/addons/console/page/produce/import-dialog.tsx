// The import dialog. It validates the file before writing anything, and then shows the progress.
import { useEffect, useMemo, useState } from 'preact/hooks'
import { ImportFormatError, UndeclaredHashError } from '../../../record-files/fields.ts'
import type { RecordForm } from '../../../record-files/form.ts'
import type { Partitioner, RecordDraft, TopicInfo } from '../../contract.ts'
import { callApi } from '../api-client.ts'
import { Dialog, Failure, useAction } from '../components/dialog.tsx'
import { HashField } from '../components/hash-field.tsx'
import { count, humanizeSetting, plural, time } from '../format.ts'
import { useSessionState, usePolled } from '../hooks.ts'
import { FormatField, SuggestedOptions } from './import-format.tsx'
import {
  initialProgress,
  type Progress,
  runImport,
  summarizeFile,
  type FileSummary,
  withoutRejected,
  writtenIn,
} from './import-run.ts'
import type { ImportSource } from './import-upload.ts'

interface ImportProps {
  readonly topic: TopicInfo
  /** Called when an import has ended, also after a failure. */
  readonly onImported: () => void
  readonly onClose: () => void
}

interface Choice {
  readonly file: File | undefined
  readonly form: RecordForm
  readonly keepsPartitions: boolean | undefined
  readonly partitioner: Partitioner | undefined
  readonly isRetimed: boolean
  /** Incremented whenever the file must be read again. */
  readonly reloadCount: number
}

interface LastImport {
  readonly progress: Progress
  /** The end offset of each partition before the import. */
  readonly starts: readonly number[]
}

const NO_CHOICE: Choice = {
  file: undefined,
  form: {},
  keepsPartitions: undefined,
  partitioner: undefined,
  isRetimed: false,
  reloadCount: 0,
}

export function ImportDialog({ topic: { name: topic, id }, onImported, onClose }: ImportProps) {
  const [choice, setChoice] = useState(NO_CHOICE)
  const { file, form } = choice
  const setForm = (changed: RecordForm) =>
    setChoice({ ...choice, form: changed, reloadCount: choice.reloadCount + 1 })
  const setHash = (partitioner: Partitioner | undefined) =>
    setChoice({
      ...choice,
      partitioner,
      keepsPartitions: undefined,
      reloadCount: choice.reloadCount + 1,
    })
  const { found, partitions, wrong, fixes, needsHash, read } = useSummary(topic, choice, setForm)
  // Progress is stored so that the user can close the dialog, change a topic setting and resume the
  // import.
  const [last, setLast] = useSessionState<LastImport | null>(`last import ${topic} ${id}`, null)
  const left = useMemo(() => new AbortController(), [])
  useEffect(() => () => left.abort(), [])
  const [triedTurn, setTriedTurn] = useState<number>()
  const { isBusy, error, start } = useAction(async (from: Progress) => {
    setTriedTurn(choice.reloadCount)
    const write = (records: readonly RecordDraft[]) => callApi('write', { topic, records })
    const starts = from.next > 0 ? last!.starts : partitions.map(({ end }) => end)
    const keep = (progress: Progress): void => setLast({ progress, starts })
    await runImport(
      { ...choice, ...sourceOf(topic, choice), signal: left.signal, write, keep },
      from,
    ).finally(onImported)
  })
  const isTried = triedTurn === choice.reloadCount
  const progress = found && last ? progressOf(last, found, partitions, isTried) : undefined
  const isCopy = found?.isCopy === true || needsHash || choice.partitioner !== undefined
  const hasRecords = partitions.some(({ start: first, end }) => first < end)
  return (
    <Dialog title={`Import into ${topic}`} onClose={onClose} isWide>
      <ImportFields {...{ choice, found, isCopy, isBusy }} set={setChoice} />
      {needsHash || (isCopy && choice.keepsPartitions !== false) ? (
        <HashField value={choice.partitioner} isBusy={isBusy} set={setHash} />
      ) : null}
      {found === undefined ? null : (
        <OldTimestampsWarning {...{ topic, found, choice, isBusy }} set={setChoice} />
      )}
      <Failure error={wrong === undefined ? undefined : `${wrong} No records were imported.`} />
      <SuggestedOptions form={form} fixes={fixes} onChange={setForm} />
      <Failure error={isTried ? error : undefined} />
      {found === undefined || last === null || progress || isTried || !hasRecords ? null : (
        <EarlierImportNotice written={writtenIn(last.progress)} />
      )}
      <p class="faint" role="status">
        {file === undefined || wrong !== undefined ? '' : statusOf(found, progress, isBusy, read)}
      </p>
      <Actions {...{ found, progress, isBusy, isTried, start, onClose }} />
    </Dialog>
  )
}

/**
 * Returns the progress to show. An earlier import is resumed only if it is unfinished, and the
 * topic still has the records that it wrote.
 */
function progressOf(
  { progress, starts }: LastImport,
  found: FileSummary,
  partitions: TopicInfo['partitions'],
  isTried: boolean,
): Progress | undefined {
  if (progress.mark !== found.mark || progress.next === 0) return undefined
  if (isTried) return progress
  const isDeleted = partitions.some(({ start }, at) => start > (starts[at] ?? 0))
  return isDeleted || restOf(found, progress) === 0 ? undefined : progress
}

function sourceOf(topic: string, choice: Choice, signal?: AbortSignal): ImportSource {
  const { file, form, partitioner } = choice
  const parse: ImportSource['parse'] = (request) => callApi('parseImport', request, signal)
  return { topic, file: file!, form, partitioner, parse }
}

/** Validates the chosen file. Selects the format values for JSON that has no "value" field. */
function useSummary(topic: string, choice: Choice, setForm: (form: RecordForm) => void) {
  const [read, setRead] = useState(0)
  const { response, error } = usePolled(`${choice.reloadCount}`, 0, async (signal) => {
    setRead(0)
    if (choice.file === undefined) return undefined
    try {
      const found = await summarizeFile(sourceOf(topic, choice, signal), signal, setRead)
      return { found, partitions: (await callApi('topic', { topic }, signal)).partitions }
    } catch (failure) {
      if (!(failure instanceof ImportFormatError) || signal.aborted) throw failure
      const { message, fix, otherFix, problem } = failure
      const fixes = [fix, otherFix].filter((each) => each !== undefined)
      const isPlainJson = fix?.format === 'values' && problem !== 'unknown-field'
      if (!isPlainJson || choice.form.format !== undefined)
        return { wrong: message, fixes, needsHash: failure instanceof UndeclaredHashError }
      setForm({ ...choice.form, ...fix })
      return undefined
    }
  })
  const { found, partitions = [], wrong = error, fixes = [], needsHash = false } = response ?? {}
  return { found, partitions, wrong, fixes, needsHash, read }
}

function restOf({ total }: FileSummary, progress: Progress | undefined): number {
  return progress === undefined ? total : total - writtenIn(progress) - progress.leftOut
}

function statusOf(
  found: FileSummary | undefined,
  progress: Progress | undefined,
  isBusy: boolean,
  read: number,
): string {
  if (found === undefined) return `Reading the file…${read > 0 ? ` ${count(read)} records` : ''}`
  if (found.total === 0) return 'The file has no records.'
  if (progress === undefined) return ''
  const { leftOut, unsure } = progress
  const without = leftOut === 0 ? '' : `, ${count(leftOut)} skipped`
  const written = `${count(writtenIn(progress))} of ${count(found.total)} imported${without}`
  if (isBusy) return `${written}…`
  if (restOf(found, progress) === 0) return `${written}. Done.`
  if (unsure === 0) return `${written}.`
  return (
    `${written}. Another ${count(unsure)} were sent but not acknowledged, so sending them ` +
    'again may create duplicates.'
  )
}

function EarlierImportNotice({ written }: { readonly written: number }) {
  if (written === 0) return null
  return (
    <p class="notice">
      The previous import wrote {plural(written, 'record')}. If this file contains the same records,
      they will be duplicated.
    </p>
  )
}

interface ImportFieldsProps {
  readonly isCopy: boolean
  readonly choice: Choice
  readonly found: FileSummary | undefined
  readonly isBusy: boolean
  readonly set: (choice: Choice) => void
}

function ImportFields({ choice, found, isCopy, isBusy, set }: ImportFieldsProps) {
  const { keepsPartitions = isCopy } = choice
  const reloadCount = choice.reloadCount + 1
  return (
    <>
      <label class="stacked">
        <span>JSON, CSV, text or Avro file</span>
        <input
          type="file"
          accept=".jsonl,.ndjson,.json,.csv,.tsv,.txt,.log,.avro"
          disabled={isBusy}
          onChange={({ currentTarget }) => {
            set({
              ...choice,
              file: currentTarget.files?.[0],
              form: choice.file === undefined ? choice.form : {},
              partitioner: undefined,
              isRetimed: false,
              reloadCount,
            })
          }}
        />
      </label>
      <FormatField
        form={choice.form}
        isBusy={isBusy}
        onChange={(form) => set({ ...choice, form, reloadCount })}
      />
      <label class="check">
        <input
          type="checkbox"
          checked={keepsPartitions}
          disabled={isBusy}
          onChange={() => set({ ...choice, keepsPartitions: !keepsPartitions })}
        />
        {isCopy
          ? 'Keep the source’s partitioning (by key, if the partition count differs)'
          : 'Use the partitions in the file instead of partitioning by key'}
      </label>
      {found?.notices.map((notice) => (
        <p key={notice} class="notice">
          {notice}
        </p>
      ))}
    </>
  )
}

interface OldTimestampsProps extends Omit<ImportFieldsProps, 'found' | 'isCopy'> {
  readonly topic: string
  readonly found: FileSummary
}

/**
 * Warns about old timestamps. If retention is based on timestamps, it could delete old records
 * minutes after the import.
 */
function OldTimestampsWarning(props: OldTimestampsProps) {
  const { topic, found, choice, isBusy, set } = props
  const { oldest, timestampWarning } = found
  const { response } = usePolled('timestampRetention', 0, (signal) =>
    callApi('timestampRetention', { topic }, signal),
  )
  const retention = response ?? Infinity
  const isExpired = oldest < Date.now() - retention
  if (!isExpired && timestampWarning === undefined) return null
  return (
    <>
      <p class="notice warn">
        {timestampWarning ??
          `The oldest record in the file has the timestamp ${time(oldest)}. Retention may ` +
            'immediately delete records older than ' +
            `${humanizeSetting('retention.ms', String(retention)) || `${retention} ms`}.`}
      </p>
      <label class="check">
        <input
          type="checkbox"
          checked={choice.isRetimed}
          disabled={isBusy}
          onChange={() => set({ ...choice, isRetimed: !choice.isRetimed })}
        />
        Use the current time instead of the timestamps in the file
      </label>
    </>
  )
}

interface ActionsProps {
  readonly found: FileSummary | undefined
  readonly progress: Progress | undefined
  readonly isBusy: boolean
  /** Whether an import of this file has been started in this dialog. */
  readonly isTried: boolean
  readonly start: (from: Progress) => void
  readonly onClose: () => void
}

function Actions({ found, progress, isBusy, isTried, start, onClose }: ActionsProps) {
  const rest = found === undefined ? 0 : restOf(found, progress)
  const isIdle = found !== undefined && !isBusy
  return (
    <footer>
      <button class="button" onClick={onClose}>
        {isBusy ? 'Stop' : progress === undefined ? 'Cancel' : 'Close'}
      </button>
      {!isIdle || progress === undefined || isTried ? null : (
        <button class="button" onClick={() => start(initialProgress(found))}>
          Import all again
        </button>
      )}
      {!isIdle || progress === undefined || progress.rejected === null ? null : (
        <button class="button" onClick={() => start(withoutRejected(progress))}>
          Skip record {count(progress.rejected + 1)}
        </button>
      )}
      {progress !== undefined && (rest === 0 || isBusy) ? null : (
        <button
          class="button main"
          disabled={!isIdle || rest === 0}
          onClick={() => start(progress ?? initialProgress(found!))}
        >
          {rest === 0
            ? 'Import'
            : 'Import ' +
              (rest === found?.total ? plural(rest, 'record') : `the remaining ${count(rest)}`)}
        </button>
      )}
    </footer>
  )
}
