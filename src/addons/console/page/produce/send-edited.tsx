// The produce form sends a dead letter back if its target topic is the dead letter's source.
import { useMemo, useState } from 'preact/hooks'
import { originalHeaders } from '../../../dead-letters/headers.ts'
import type { SendBackCounts } from '../../../dead-letters/results.ts'
import type { FullRecord } from '../../contract.ts'
import { callApi } from '../api-client.ts'
import { useAction } from '../components/dialog.tsx'
import { deadLetterOf } from '../records/dead-letter-of.ts'
import { SentBack } from '../records/dead-letters.tsx'
import { useResendChoice } from '../records/resend-choice.tsx'
import { draftsOf, encodersOf, type RecordForm, type TopicFormats } from './record-form.ts'

/**
 * Returns undefined unless `like`, a record of topic `from`, is a dead letter of the target topic.
 * The result's `form` replaces the given one.
 */
export function useSendEdited(
  from: string,
  like: FullRecord | undefined,
  typed: RecordForm,
  formats: TopicFormats,
) {
  const letter = useMemo(() => like && deadLetterOf(like), [like])
  const to = letter?.origin?.topic
  const isActive = like !== undefined && to === formats.topic && to !== from
  const records = isActive
    ? [{ partition: like.partition, offset: like.offset, fingerprint: like.fingerprint, to }]
    : []
  const choice = useResendChoice(from, records)
  const [result, setResult] = useState<SendBackCounts>()
  const form = { ...typed, headers: withoutFailure(typed, like), isLines: false }
  const action = useAction(async () => {
    const edit = { record: draftsOf(form)[0]!, encoders: encodersOf(form, formats) }
    const request = { topic: from, records, resend: choice.resend, edit }
    setResult(await callApi('sendBack', request).finally(() => choice.refresh()))
  })
  if (!isActive) return undefined
  return {
    ...action,
    form,
    partition: letter!.origin!.partition,
    count: result === undefined ? choice.count : 0,
    notices: result === undefined ? choice.fields : <SentBack result={result} />,
  }
}

/** The record decides which headers describe its failure, whatever the user has removed. */
function withoutFailure({ headers }: RecordForm, like?: FullRecord): RecordForm['headers'] {
  const all = like?.headers.map(([key]) => ({ key })) ?? []
  const own = new Set(originalHeaders(all).map(({ key }) => key))
  return headers.filter(({ name }) => own.has(name) || !all.some(({ key }) => key === name))
}
