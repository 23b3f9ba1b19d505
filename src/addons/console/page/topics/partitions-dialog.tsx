// The dialog for adding partitions to a topic.
import { useState } from 'preact/hooks'
import type { TopicInfo } from '../../contract.ts'
import { topicVersion } from '../../versions.ts'
import { callApi } from '../api-client.ts'
import { Dialog, Form, useAction, useSeen } from '../components/dialog.tsx'
import { plural } from '../format.ts'

interface PartitionsProps {
  readonly topic: TopicInfo
  readonly onClose: () => void
}

export function PartitionsDialog({ topic, onClose }: PartitionsProps) {
  const { name, partitions } = topic
  const seen = useSeen(topicVersion(topic))
  const [wanted, setWanted] = useState(`${partitions.length + 1}`)
  const more = Number(wanted) - partitions.length
  const action = useAction(async () => {
    await callApi('addPartitions', { topic: name, partitions: Number(wanted), seen })
    onClose()
  })
  const title = more > 0 ? `Add ${plural(more, 'partition')}` : 'Add'
  return (
    <Dialog title={`Add partitions to ${name}`} onClose={onClose}>
      <Form action={action} title={title} isReady={more > 0} onClose={onClose}>
        <label class="stacked">
          <span>Total partitions (currently {partitions.length})</span>
          <input
            class="field"
            type="number"
            min={partitions.length + 1}
            autofocus
            value={wanted}
            onInput={(event) => setWanted(event.currentTarget.value)}
          />
        </label>
        <p class="notice warn">
          Partitions cannot be removed later. Existing records are not moved, so new records with
          the same key may go to a different partition. Ordering by key is not guaranteed across
          this change.
        </p>
      </Form>
    </Dialog>
  )
}
