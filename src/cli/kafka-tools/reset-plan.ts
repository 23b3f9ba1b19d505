// The CSV format that kafka-consumer-groups writes with --export and reads with --from-file. Each
// line has a topic, a partition and an offset, preceded by the group id if there are several
// groups.
import { CsvRows } from '../../addons/record-files/csv-rows.ts'
import type { Row } from '../../addons/record-files/row-ranges.ts'
import { ImportFormatError } from '../../addons/record-files/fields.ts'
import type { GroupOffsets } from '../../client/index.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { ToolFailure } from './options.ts'

export interface ResetRow {
  readonly group: string
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

export function planText(rows: readonly ResetRow[], isSingle: boolean): string {
  const lines = rows.map(({ group, topic, partition, offset }) => {
    const cells = [cellOf(topic), partition, offset]
    return `${(isSingle ? cells : [cellOf(group), ...cells]).join(',')}\n`
  })
  return `${lines.join('')}\n`
}

const MAX_UNQUOTED_LENGTH = 24

/**
 * Quotes a cell like Java's CSV writer, which quotes long values and values with any character up
 * to and including the comma in ASCII order.
 */
function cellOf(text: string): string {
  const isQuoted = text.length > MAX_UNQUOTED_LENGTH || /[^\--\uffff]/.test(text)
  return isQuoted ? `"${text.replaceAll('"', '""')}"` : text
}

/**
 * Reads the offsets by group. `only` is the group for lines that have no group id. Throws
 * ToolFailure for a malformed line.
 */
export function readPlan(
  context: CommandContext,
  file: string,
  only: string | undefined,
): Map<string, GroupOffsets> {
  const plan = new Map<string, GroupOffsets>()
  for (const { cells } of rowsIn(context, file)) {
    const texts = cells.map(({ text }) => text)
    while (texts.at(-1)?.trim() === '') texts.pop()
    if (texts.length === 0) continue
    const [group, topic, partition, offset] = texts.length === 3 ? [only, ...texts] : texts
    const hasNumbers = /^ *\d{1,9} *, *-?\d{1,19} *$/.test(`${partition},${offset}`)
    if (group === undefined || !topic || !hasNumbers || texts.length > 4) {
      throw new ToolFailure(
        `Invalid line '${texts.join()}' in ${file}: expected GROUP,TOPIC,PARTITION,OFFSET, or ` +
          'TOPIC,PARTITION,OFFSET with a single --group.',
      )
    }
    if (Number(offset) < 0) throw new ToolFailure('Invalid negative offset')
    let topics = plan.get(group)
    if (topics === undefined) plan.set(group, (topics = new Map()))
    let offsets = topics.get(topic)
    if (offsets === undefined) topics.set(topic, (offsets = new Map()))
    offsets.set(Number(partition), Number(offset))
  }
  return plan
}

function rowsIn(context: CommandContext, file: string): Row[] {
  try {
    return [...new CsvRows({ separator: ',' }, 1).rowsIn(readText(context, file), true)]
  } catch (error) {
    throw error instanceof ImportFormatError ? new ToolFailure(`${file}: ${error.message}`) : error
  }
}
