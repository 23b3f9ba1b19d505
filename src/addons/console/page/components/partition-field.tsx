// A form field for selecting a partition.
import { Term } from '../../../ui/term.tsx'

interface PartitionProps {
  readonly partitions: readonly number[]
  /** The selected partition, or '' if none is selected. */
  readonly value: string
  readonly whenNone: string
  readonly onChange: (partition: string) => void
}

export function PartitionField({ partitions, value, whenNone, onChange }: PartitionProps) {
  return (
    <label class="stacked narrow">
      <Term name="partition">Partition</Term>
      <select class="field" value={value} onChange={(event) => onChange(event.currentTarget.value)}>
        <option value="">{whenNone}</option>
        {partitions.map((partition) => (
          <option key={partition}>{partition}</option>
        ))}
      </select>
    </label>
  )
}
