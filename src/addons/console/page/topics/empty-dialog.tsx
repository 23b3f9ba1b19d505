// The dialog that deletes a topic's records. It deletes only those that it has counted.
import type { TopicInfo } from '../../contract.ts'
import { lossWarning } from '../../own-topics.ts'
import { callApi } from '../api-client.ts'
import { Confirm, Dialog } from '../components/dialog.tsx'
import { plural } from '../format.ts'
import { usePolled } from '../hooks.ts'
import { pathTo } from '../routing.ts'

interface EmptyDialogProps {
  readonly topic: string
  readonly version: string | undefined
  readonly onEmptied: () => void
  readonly onClose: () => void
}

export function EmptyDialog({ topic, version, onEmptied, onClose }: EmptyDialogProps) {
  // The page's own count can be seconds old.
  const { response, error } = usePolled(topic, 0, (stop) => callApi('topic', { topic }, stop))
  if (response?.policy === 'compact') return <CannotEmpty name={topic} onClose={onClose} />
  const isPart = response?.partitions.some(({ isUnknown }) => isUnknown) === true
  const problem = isPart
    ? 'The records cannot be counted, because a partition has no leader.'
    : error
  const counted = isPart ? undefined : response?.partitions
  const ends = Object.fromEntries(counted?.map(({ partition, end }) => [partition, end]) ?? [])
  return (
    <Confirm
      warning={lossWarning(topic)}
      title={`Delete all records of ${topic}`}
      text={counted === undefined ? (problem ?? 'Counting the records…') : describe(counted)}
      action="Delete all records"
      isDisabled={counted === undefined}
      onClose={onClose}
      version={version}
      run={(seen) => callApi('emptyTopic', { topic, ends, seen }).finally(onEmptied)}
    />
  )
}

function describe(partitions: TopicInfo['partitions']): string {
  const records = partitions.reduce((sum, { start, end }) => sum + end - start, 0)
  return (
    `This deletes ${plural(records, 'record')}, and cannot be undone. Records that arrive while ` +
    'this dialog is open are kept, and the offsets are not reset.'
  )
}

function CannotEmpty({ name, onClose }: { readonly name: string; readonly onClose: () => void }) {
  return (
    <Dialog title={`Cannot delete the records of ${name}`} onClose={onClose}>
      <p class="notice">
        This topic is compacted, and Kafka deletes records on request only if{' '}
        <code>cleanup.policy</code> includes <code>delete</code>. Change the topic’s{' '}
        <a href={`${pathTo('topics', name, 'settings')}?q=cleanup.policy`} onClick={onClose}>
          settings
        </a>
        , or produce a tombstone for each key.
      </p>
    </Dialog>
  )
}
