// Offsets of groups as lines of CSV, which kafka-consumer-groups writes with --export and reads
// with --from-file: topic, partition and offset, after the group's name where there are several
// groups.
import type { GroupOffsets } from '../../client/index.ts'
import { type CommandContext, readText } from '../context.ts'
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

const LONGEST_BARE_CELL = 24

/** Java's writer quotes what is long, or has a character up to the comma. */
function cellOf(text: string): string {
  const isQuoted = text.length > LONGEST_BARE_CELL || /[^\--\uffff]/.test(text)
  return isQuoted ? `"${text.replaceAll('"', '""')}"` : text
}

/** By group. `only` is the group of lines that name none. Throws ToolFailure. */
export function readPlan(
  context: CommandContext,
  file: string,
  only: string | undefined,
): Map<string, GroupOffsets> {
  const plan = new Map<string, GroupOffsets>()
  for (const line of readText(context, file).split(/\r?\n/)) {
    if (line.trim() === '') continue
    const match =
      /^(?:(?:"((?:[^"]|"")*)"|([^",]*)),)?"?([^",]+)"?, *(\d{1,9}) *, *(-?\d{1,19}) *$/.exec(
        line,
      ) ?? []
    const [, quoted, plain, topic, partition, offset] = match
    const group = quoted?.replaceAll('""', '"') ?? plain ?? only
    if (topic === undefined || group === undefined) {
      throw new ToolFailure(`${file}: '${line}' is no line of topic, partition and offset.`)
    }
    let topics = plan.get(group)
    if (topics === undefined) plan.set(group, (topics = new Map()))
    let offsets = topics.get(topic)
    if (offsets === undefined) topics.set(topic, (offsets = new Map()))
    offsets.set(Number(partition), Number(offset))
  }
  return plan
}
