// The dialog for downloading all records of a topic, or only those that match the current filters.
import { useContext, useState } from 'preact/hooks'
import type { Decoders } from '../../contract.ts'
import type { TransferFormat } from '../../transfer.ts'
import { pathTo } from '../routing.ts'
import { callApi } from '../api-client.ts'
import { ClusterContext } from '../cluster.ts'
import { Dialog, Failure } from '../components/dialog.tsx'
import { ZONE } from '../format.ts'
import { usePolled } from '../hooks.ts'
import { parseRecordsParams } from './records-params.ts'

interface ExportProps {
  readonly topic: string
  readonly isInternal: boolean
  readonly query: URLSearchParams
  readonly decoders: Decoders
  readonly onClose: () => void
}

export function ExportDialog({ topic, isInternal, query, decoders, onClose }: ExportProps) {
  const [format, setFormat] = useState<TransferFormat>('jsonl')
  const [isNarrow, setIsNarrow] = useState(true)
  const { query: request, text, kind } = parseRecordsParams(topic, query)
  const { partitions, place } = request
  const requested = new URLSearchParams({ topic, format })
  const [isDecoded, setIsDecoded] = useState(false)
  const kept = usePolled('decoders', 0, (signal) => callApi('keepDecoders', decoders, signal))
  const registry = useContext(ClusterContext)?.registry
  const canDecode = isInternal || Boolean(registry ?? decoders.key ?? decoders.value)
  if (canDecode && kept.response !== undefined) requested.set('decoders', kept.response.id)
  if (format === 'csv') requested.set('bom', 'yes')
  if (isDecoded) requested.set('decoded', 'yes')
  const limits: string[] = []
  const limit = (name: string, value: string, words: string): void => {
    limits.push(words)
    if (isNarrow) requested.set(name, value)
  }
  if (text !== '') limit(kind, text, `search ${text}`)
  if (kind === 'expression') requested.set('zone', ZONE)
  if (partitions !== null) {
    limit('partitions', partitions.join(','), `partition ${partitions.join(', ')}`)
  }
  if (place.at === 'offset') limit('fromOffset', `${place.offset}`, `from offset ${place.offset}`)
  if (place.at === 'time') limit('since', `${place.time}`, 'from the selected time')
  return (
    <Dialog title={`Export ${topic}`} onClose={onClose}>
      <Formats format={format} setFormat={setFormat} />
      {limits.length === 0 ? null : (
        <label class="check">
          <input type="checkbox" checked={isNarrow} onChange={() => setIsNarrow(!isNarrow)} />
          Apply the current filters: {limits.join('; ')}
        </label>
      )}
      {canDecode ? (
        <label class="check">
          <input type="checkbox" checked={isDecoded} onChange={() => setIsDecoded(!isDecoded)} />
          Export decoded keys and values
        </label>
      ) : null}
      <p class="faint">
        {isDecoded
          ? 'If you import this file later, the records may not get their original bytes.'
          : 'The file contains the original bytes of each key and value, so importing it ' +
            'restores them unchanged.'}{' '}
        Records marked open, waiting or aborted are omitted.
      </p>
      <Failure error={kept.error} />
      <footer>
        <button class="button" onClick={onClose}>
          Cancel
        </button>
        {canDecode && kept.response === undefined ? null : (
          <a
            class="button main"
            href={`${pathTo('export')}?${requested.toString()}`}
            download
            onClick={onClose}
          >
            Download
          </a>
        )}
      </footer>
    </Dialog>
  )
}

interface FormatsProps {
  readonly format: TransferFormat
  readonly setFormat: (format: TransferFormat) => void
}

function Formats({ format, setFormat }: FormatsProps) {
  return (
    <div class="stacked">
      <label class="check">
        <input type="radio" checked={format === 'jsonl'} onChange={() => setFormat('jsonl')} />
        JSON Lines
      </label>
      <label class="check">
        <input type="radio" checked={format === 'csv'} onChange={() => setFormat('csv')} />
        CSV, for spreadsheets
      </label>
    </div>
  )
}
