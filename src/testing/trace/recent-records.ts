// Lists the latest traced writes, deliveries and commits for the text diagnostics.
import { printable } from '../../../base/printable.ts'
import { textOf } from '../../addons/trace/document.ts'
import { truncateText, positionText, type TraceEvent } from '../../addons/trace/events.ts'
import { shownPayload } from '../../addons/trace/payload.ts'
import { timeOfDay } from '../waits/timeout-report.ts'
import type { TraceRecorder } from './recorder.ts'

const MAX_LINES = 15
const MAX_KEY_LENGTH = 40

/** Returns the lines with a final line break, or '' if tracing is off or there are none. */
export function recentRecords(recorder: TraceRecorder | undefined): string {
  const lines = (recorder?.events() ?? [])
    .filter(({ kind }) => kind === 'write' || kind === 'delivery' || kind === 'commit')
    .sort((a, b) => a.time - b.time)
    .slice(-MAX_LINES)
    .map((event) => `  ${timeOfDay(event.time)} ${printable(describe(event))}\n`)
  return lines.length === 0 ? '' : `Recent records and commits:\n${lines.join('')}`
}

function describe(event: TraceEvent): string {
  const { kind, client = 'The test', content, error, group } = event
  const verb = kind === 'commit' ? 'committed' : kind === 'write' ? 'wrote' : 'received'
  const key = content && truncateText(`${textOf(shownPayload(content.key))}`, MAX_KEY_LENGTH)
  const about = key === undefined ? `for group ${group}` : `key=${key}`
  const failure = error === undefined ? '' : `, which failed with ${error}`
  return `${client || 'A client without an id'} ${verb} ${positionText(event)} ${about}${failure}`
}
