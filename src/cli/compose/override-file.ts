// Reads and writes the override file. A checksum in its first line shows that Samsa wrote the
// file, and that nobody has edited it since.
import { createHash } from 'node:crypto'
import path from 'node:path'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { EXIT_FAILURE, StartFailure } from '../../../base/start-failure.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'

/** A value with one of Compose's YAML tags, which prevent merging with the user's value. */
export class TaggedValue {
  readonly tag: '!override' | '!reset'
  readonly value: unknown

  constructor(tag: TaggedValue['tag'], value: unknown = null) {
    this.tag = tag
    this.value = value
  }
}

const MARKER = "# Written by 'samsa compose'. Checksum: "
const ADVICE =
  '# Do not commit this file: it contains a path on this machine.\n' +
  "# Run 'samsa compose' again after you change the project or upgrade Samsa.\n"

export function isGenerated(text: string): boolean {
  return text.includes(MARKER)
}

/** Returns '' if the file does not exist. Throws StartFailure if it must not be overwritten. */
export function readOverride(context: CommandContext, file: string): string {
  const exists = context.fs.stat(file) !== undefined
  // A symbolic link whose target is missing appears only in its directory.
  if (!exists && !context.fs.readdir(path.dirname(file)).includes(path.basename(file))) return ''
  const text = exists ? textOf(context, file) : ''
  if (isUnedited(text)) return text
  const problem = isGenerated(text) ? 'was edited after Samsa wrote it' : 'was not written by Samsa'
  throw new StartFailure(
    `${file} ${problem}.\nNothing was changed. Rename or delete it, and run this command again.`,
    EXIT_FAILURE,
  )
}

/** Returns the text of the first of these files that is as Samsa wrote it, or ''. */
export function firstUnedited(context: CommandContext, files: readonly string[]): string {
  return files.map((file) => textOf(context, file)).find(isUnedited) ?? ''
}

/** Throws StartFailure. */
export function writeOverride({ fs, random }: CommandContext, file: string, content: object): void {
  const text = withChecksum(`${ADVICE}${yamlOf(content, '').trimStart()}\n`)
  // A fixed temporary name could be that of a user's file.
  const temporary = `${file}.${Buffer.from(random.bytes(8)).toString('hex')}`
  try {
    writeFile(fs, temporary, Buffer.from(text), true)
    fs.rename(temporary, file)
  } catch (error) {
    if (codeOf(error) === '') throw error
    if (fs.stat(temporary)) removeFile(fs, temporary)
    throw new StartFailure(`Cannot write ${file}: ${codeOf(error)}.`, EXIT_FAILURE)
  }
}

function textOf(context: CommandContext, file: string): string {
  return readText(context, file).replaceAll('\r\n', '\n')
}

function isUnedited(text: string): boolean {
  return text === withChecksum(text.slice(text.indexOf('\n') + 1))
}

function withChecksum(body: string): string {
  return `${MARKER}${createHash('sha256').update(body).digest('hex').slice(0, 16)}\n${body}`
}

/** Returns the text that follows a key's colon. Scalars and list items are written as JSON. */
function yamlOf(value: unknown, indent: string): string {
  if (value instanceof TaggedValue) return ` ${value.tag}${yamlOf(value.value, indent)}`
  if (typeof value !== 'object' || value === null || Object.keys(value).length === 0) {
    return ` ${literalOf(value)}`
  }
  if (Array.isArray(value)) return value.map((item) => `\n${indent}- ${literalOf(item)}`).join('')
  const entries = Object.entries(value).map(([key, child]) => {
    const isPlain = /^(?!(true|false|null)$)[a-z][\w.-]*$/i.test(key)
    return `\n${indent}${isPlain ? key : JSON.stringify(key)}:${yamlOf(child, `${indent}  `)}`
  })
  return entries.join('')
}

/** Doubles each `$`, which Compose would otherwise read as the start of a variable. */
function literalOf(value: unknown): string {
  return JSON.stringify(value).replaceAll('$', () => '$$')
}
