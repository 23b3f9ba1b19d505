// Downloads records: all of the topic, or those that the view has been narrowed to.
import { useState } from 'preact/hooks'
import type { TransferFormat } from '../transfer.ts'
import { pathTo } from './address.ts'
import { Dialog } from './dialog.tsx'
import { ZONE } from './format.ts'
import { wishIn } from './wish.ts'

interface ExportProps {
  readonly topic: string
  readonly query: URLSearchParams
  readonly onClose: () => void
}

export function ExportDialog({ topic, query, onClose }: ExportProps) {
  const [format, setFormat] = useState<TransferFormat>('jsonl')
  const [isNarrow, setIsNarrow] = useState(true)
  const { question, text, kind } = wishIn(topic, query)
  const { partitions, place } = question
  const asked = new URLSearchParams({ topic, format })
  const limits: string[] = []
  const limit = (name: string, value: string, words: string): void => {
    limits.push(words)
    if (isNarrow) asked.set(name, value)
  }
  if (text !== '') limit(kind, text, `those found by ${text}`)
  if (kind === 'expression') asked.set('zone', ZONE)
  if (partitions !== null) {
    limit('partitions', partitions.join(','), `partition ${partitions.join(', ')}`)
  }
  if (place.at === 'time') limit('since', `${place.time}`, 'from the chosen time on')
  return (
    <Dialog title={`Export ${topic}`} onClose={onClose}>
      <div class="stacked">
        <label class="check">
          <input type="radio" checked={format === 'jsonl'} onChange={() => setFormat('jsonl')} />
          JSON lines
        </label>
        <label class="check">
          <input type="radio" checked={format === 'csv'} onChange={() => setFormat('csv')} />
          CSV, for spreadsheets
        </label>
      </div>
      {limits.length === 0 ? null : (
        <label class="check">
          <input type="checkbox" checked={isNarrow} onChange={() => setIsNarrow(!isNarrow)} />
          Only what is shown: {limits.join('; ')}
        </label>
      )}
      <p class="faint">Import brings the same bytes back.</p>
      <footer>
        <button class="button" onClick={onClose}>
          Cancel
        </button>
        <a
          class="button main"
          href={`${pathTo('export')}?${asked.toString()}`}
          download
          onClick={onClose}
        >
          Download
        </a>
      </footer>
    </Dialog>
  )
}
