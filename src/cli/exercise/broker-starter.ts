// Derives the starter for any stage of the course from the one solution in exercises/broker.
import path from 'node:path'
import { errors } from '../../../protocol/errors.ts'
import { layoutOf } from '../../../protocol/schema/layout.ts'
import type { Stage } from '../../grader/course/stages.ts'
import { COURSE_REQUESTS } from '../../grader/course/versions.ts'
import { withProgramName } from '../shared/hints.ts'
import { type Files, readFiles, rewrite } from '../shared/project/files.ts'
import { dependOnSamsa } from '../shared/project/samsa-dependency.ts'

/** A paragraph of the course's first page, which a copy with its own commands does not need. */
const HOW_TO_RUN_SAMSA = /^Run these commands in a project (?:.+\n)+/m

const MARKER = /^( *)(\/\/|#) Stage (\d):/

/** `root` is the folder of Samsa's package, and `templates` that of the exercises. */
export async function typescriptStarter(
  templates: string,
  { stage }: Stage,
  root: string,
): Promise<Files> {
  const files = readFiles(path.join(templates, 'manifests', 'broker'))
  for (const [name, content] of readFiles(path.join(templates, 'broker', 'typescript'))) {
    files.set(`src/${name}`, Buffer.from(withoutStagesFrom(stage, content.toString())))
  }
  files.set('.gitignore', Buffer.from('node_modules/\n'))
  await dependOnSamsa(files, root)
  return files
}

export function pythonStarter(templates: string, stage: number): Files {
  const files = readFiles(path.join(templates, 'broker', 'python'))
  rewrite(files, /\.py$/, (text) => withoutStagesFrom(stage, text))
  files.set('protocol.json', protocolJson())
  return files
}

/** Returns the messages of the course and all error codes, from which a codec can be built. */
export function protocolJson(): Buffer {
  const apis = COURSE_REQUESTS.map(([{ name, key, request, response }, version]) => ({
    name,
    apiKey: key,
    version,
    request: layoutOf(request, version),
    response: layoutOf(response, version),
  }))
  return Buffer.from(`${JSON.stringify({ apis, errors }, null, 2)}\n`)
}

/**
 * Returns the chapters, with commands that run `program`. A link that leaves them becomes its text,
 * with the path in Samsa.
 */
export function chaptersIn(folder: string, program: string): Files {
  const files: Files = new Map()
  for (const [name, content] of readFiles(folder)) files.set(`course/${name}`, content)
  rewrite(files, /\.md$/, (page) =>
    page.replaceAll(/\[([^\]]+)\]\((\.\.\/[^)#]*)[^)]*\)/g, (_, text: string, target: string) => {
      const file = `\`${path.posix.join('docs/course', target)}\``
      return text === file ? text : `${text} (${file})`
    }),
  )
  // The steps of a CI workflow run on other machines, which install their own Samsa.
  const adapted = (line: string): string =>
    line.includes('- run: ') ? line : withProgramName(line, program)
  rewrite(files, /\.md$/, (page) =>
    page
      .replace(HOW_TO_RUN_SAMSA, 'These commands start the course:\n')
      .replaceAll(/^.+$/gm, adapted),
  )
  return files
}

/**
 * A comment that starts with "Stage N:" marks the code after it, up to the next blank line or the
 * end of the block. For `first` and later stages, this removes that code and keeps the comment.
 */
export function withoutStagesFrom(first: number, source: string): string {
  const lines = source.split(/\r?\n/)
  const kept: string[] = []
  for (let i = 0; i < lines.length;) {
    const line = lines[i++]!
    const [, indent = '', comment = '', stage = '0'] = MARKER.exec(line) ?? []
    if (Number(stage) < first) {
      kept.push(line)
      continue
    }
    kept.push(line.replace('Stage', 'TODO Stage'))
    const isComment = (text = ''): boolean => text.startsWith(indent + comment)
    while (isComment(lines[i])) kept.push(lines[i++]!)
    let returns = false
    while (lines[i] && lines[i]!.startsWith(indent)) {
      if (lines[i++]!.startsWith(`${indent}return `)) returns = true
    }
    const missing = `Stage ${stage} is not implemented yet`
    if (comment === '#')
      kept.push(indent + (returns ? `raise NotImplementedError("${missing}")` : 'pass'))
    else if (returns) kept.push(`${indent}throw new Error('${missing}')`)
  }
  return kept.join('\n')
}
