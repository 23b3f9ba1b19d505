// The result of `samsa compose`, as data for --json and as text.
import { printableLines } from '../../../base/printable.ts'
import { TERMINAL_COLUMNS, wrapText } from '../../../base/wrap.ts'
import { shellWord, withProgramName } from '../shared/hints.ts'
import type { Plan, Warning } from './plan.ts'
import type { Role } from './replacement.ts'

export interface Report extends Pick<Plan, 'clusters' | 'kept' | 'warnings'> {
  readonly file: string
  /** Other override files that Samsa wrote for the project. They are not updated. */
  readonly earlierFiles: readonly string[]
  readonly replaced: readonly ReplacedService[]
  readonly commands: Readonly<Record<'start' | 'logs' | 'undo', readonly string[]>>
}

interface ReplacedService {
  readonly service: string
  readonly role: Role
  /** The old image. Null if the service has only a `build`. */
  readonly image: string | null
  readonly like: string | null
  readonly volume: string | null
  readonly consoleUrl: string | null
  readonly profiles: readonly string[]
}

/** `compose` has the words that run Compose with and without the override file. */
export function reportOf(
  { replacements, clusters, kept, warnings }: Plan,
  files: Pick<Report, 'file' | 'earlierFiles'>,
  compose: Readonly<Record<'withSamsa' | 'original', readonly string[]>>,
): Report {
  const replaced = replacements.map((replacement) => ({
    service: replacement.name,
    role: replacement.role,
    image: replacement.service.image ?? null,
    like: replacement.get('samsa.like') ?? null,
    volume: replacement.dataVolume ?? null,
    consoleUrl: replacement.console ? `http://localhost:${replacement.console.published}` : null,
    profiles: replacement.service.profiles ?? [],
  }))
  const own = replacements.flatMap((one) =>
    one.warnings.map((message) => ({ service: one.name, message })),
  )
  const withConsole = replaced.filter((one) => one.consoleUrl).map(({ service }) => service)
  const commands = {
    // `--wait` would report a failure when a job exits, even with code 0.
    start: [...compose.withSamsa, 'up', '-d'],
    logs: [...compose.withSamsa, 'logs', ...withConsole],
    // `down` would also discard the anonymous volumes of the other services.
    undo: [...compose.original, 'up', '-d'],
  }
  return { ...files, replaced, clusters, kept, warnings: [...own, ...warnings], commands }
}

export function reportText(report: Report, program: string): string {
  const { file, earlierFiles, replaced, clusters, kept, warnings, commands } = report
  const paragraphs = [
    wrapText(`Wrote ${file}. It is for this machine, so do not commit it.`),
    earlierFiles.flatMap((one) => wrapText(`${one} is from an earlier run, and was not updated.`)),
    replaced.flatMap(serviceLines),
    clusters.flatMap((names) => wrapText(`One KRaft cluster: ${names.join(', ')}`)),
    kept.length > 0 ? wrapText(`Services that keep their image: ${kept.join(', ')}`) : [],
    ...warningTexts(warnings).map((text) => wrapText(withProgramName(text, program))),
    ['Start the project (the first start builds the image):', commandText(commands.start)],
    replaced.some(({ consoleUrl }) => consoleUrl)
      ? [
          "The console's password is in the log, unless the service sets SAMSA_TOKEN:",
          commandText(commands.logs),
        ]
      : [],
    [
      ...wrapText(`To undo, delete ${[file, ...earlierFiles].join(' and ')} and run:`),
      commandText(commands.undo),
    ],
  ]
  const texts = paragraphs.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'))
  return printableLines(`${texts.join('\n\n')}\n`)
}

function serviceLines(replaced: ReplacedService): string[] {
  const details = Object.entries({
    replaces: replaced.image?.split('@')[0] ?? 'its own build',
    like: replaced.like && `Apache Kafka ${replaced.like}`,
    volume: replaced.volume,
    console: replaced.consoleUrl,
    profiles: replaced.profiles.join(', '),
  })
  const lines = details.flatMap(([label, value]) =>
    value ? [`  ${label.padEnd(10)}${value}`] : [],
  )
  return [`${replaced.service} (${replaced.role})`, ...lines]
}

/** Services with the same warning share one paragraph. */
function warningTexts(warnings: readonly Warning[]): string[] {
  return [...new Set(warnings.map(({ message }) => message))].map((message) => {
    const names = warnings.flatMap((one) => (one.message === message ? (one.service ?? []) : []))
    return `Warning${names.length > 0 ? ` for ${names.join(', ')}` : ''}: ${message}`
  })
}

/** The shells on Windows have no continuation character in common, so there it is one line. */
function commandText(words: readonly string[]): string {
  const width = process.platform === 'win32' ? Infinity : TERMINAL_COLUMNS - ' \\'.length
  const lines = [' ']
  for (const word of withValuesJoined(words.map(shellWord))) {
    if (`${lines.at(-1)} ${word}`.length > width) lines.push(`    ${word}`)
    else lines[lines.length - 1] += ` ${word}`
  }
  return lines.join(' \\\n')
}

/** Joins each option with the word after it, so that no line break separates them. */
function withValuesJoined(words: readonly string[]): string[] {
  const joined: string[] = []
  for (const word of words) {
    joined.push(/^-\S+$/.test(joined.at(-1) ?? '') ? `${joined.pop()} ${word}` : word)
  }
  return joined
}
