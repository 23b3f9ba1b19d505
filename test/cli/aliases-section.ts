// Generates the table of aliases in docs/reference/commands.md.
import { COMMANDS } from '../../src/cli/commands.ts'
import { type Alias, CONNECTION_ALIASES, WITHOUT_VALUE } from '../../src/cli/shared/alias.ts'
import { table } from '../config/configuration-page.ts'

const INTRODUCTION = `## Aliases

These spellings of kcat, rpk, kafkactl, Docker and Apache Kafka's scripts also run, with the defaults of their own tool.
For example, \`samsa topic consume orders\` starts at the beginning and follows, as rpk does. Your own options replace those
defaults. The output keeps Samsa's format. \`samsa kafka-TOOL.sh\` stands for \`samsa kafka TOOL\`, and \`samsa version\`
for \`samsa --version\`.
`

const code = (text: string): string => `\`${text}\``
const spellings = (typed: string): string =>
  typed
    .split(' ')
    .map((word) =>
      word === WITHOUT_VALUE ? 'without a value' : word.split('|').map(code).join('/'),
    )
    .join(' ')

export async function aliasesSection(): Promise<string> {
  const rows: string[][] = []
  for (const { name, declaration } of COMMANDS) {
    const { commands = [], options = [] } = (await declaration?.())?.aliases ?? {}
    for (const row of commands) {
      if ('means' in row) rows.push(rowOf('', { ...row, means: `${name} ${row.means}`.trim() }))
    }
    for (const row of options) {
      if ('means' in row && !CONNECTION_ALIASES.includes(row)) rows.push(rowOf(code(name), row))
    }
  }
  const connecting = ['topics', 'produce', 'consume', 'groups'].map(code).join(', ')
  for (const row of CONNECTION_ALIASES) if ('means' in row) rows.push(rowOf(connecting, row))
  return `${INTRODUCTION}\n${table(['After', 'Alias', 'Meaning'], rows)}`
}

function rowOf(command: string, alias: Alias): string[] {
  const { typed, means, actions, beside, defaults = [], cancels } = alias
  const meaning = [
    means.startsWith('<') ? 'The value of one record' : means && code(means),
    defaults.length > 0 && `by default ${code(defaults.map(({ adds }) => adds).join(' '))}`,
    cancels && `no ${code(cancels)}`,
  ]
  const place = [
    command,
    actions?.map(code).join('/'),
    beside && `with ${beside.map(code).join('/')}`,
  ]
  return [
    place.filter(Boolean).join(' ') || '`samsa`',
    spellings(typed),
    meaning.filter(Boolean).join(', ') || 'No effect',
  ]
}
