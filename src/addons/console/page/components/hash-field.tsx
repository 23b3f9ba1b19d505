// Lets the user choose the hash for the keys of a copy that move to other partitions.
import type { Partitioner } from '../../contract.ts'

const CLIENTS: Readonly<Record<Partitioner, string>> = {
  murmur2: 'Java, KafkaJS',
  crc32: 'librdkafka, kcat',
  fnv1a: 'Sarama',
}

interface HashFieldProps {
  readonly value: Partitioner | undefined
  readonly isBusy: boolean
  readonly set: (value: Partitioner | undefined) => void
}

export function HashField({ value, isBusy, set }: HashFieldProps) {
  return (
    <label class="stacked">
      <span>Key hash</span>
      <select
        class="field"
        value={value ?? ''}
        disabled={isBusy}
        onChange={({ currentTarget }) =>
          set((currentTarget.value as Partitioner | '') || undefined)
        }
      >
        <option value="">Detect from the keys</option>
        {Object.entries(CLIENTS).map(([hash, clients]) => (
          <option key={hash} value={hash}>
            {hash} ({clients})
          </option>
        ))}
      </select>
    </label>
  )
}
