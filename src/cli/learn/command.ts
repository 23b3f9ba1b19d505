// `samsa learn` serves the lab, a web page that runs a cluster in the browser. This process
// checks a teacher's lessons. It serves them with the lab's files and stores the learner's progress,
// or exports the lab for another web server.
import { ownValue } from '../../../base/own-value.ts'
import { printable } from '../../../base/printable.ts'
import { spawn } from 'node:child_process'
import path from 'node:path'
import { createDirectory } from '../../../storage/fs/durable-directory.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { EXIT_FAILURE, StartFailure, usageFailure } from '../../../base/start-failure.ts'
import { indexOfLesson, type LibraryFile, readLibrary } from '../../addons/lab/library.ts'
import { httpServer } from '../../net/http-server.ts'
import { type CommandDeclaration, parseArguments } from '../shared/arguments.ts'
import { builtFiles } from '../shared/built-files.ts'
import { portNumber } from '../../config/port-number.ts'
import { listenOnFreePort } from '../process/free-port.ts'
import { type CommandContext } from '../shared/context.ts'
import { readText } from '../../config/text-file.ts'
import { browserOpener } from '../../platform/spawn.ts'
import { withProgramName } from '../shared/hints.ts'
import { bookmarksFile, serveBookmarks } from './bookmarks.ts'
import { withUserFiles } from './library.ts'
import { rehearse } from './rehearsal.ts'
import { hasMark, keepUserFiles } from '../shared/user-files.ts'

export const learnDeclaration = {
  name: 'learn',
  summary:
    'Open the lab: interactive Kafka lessons with a cluster that runs in the browser. Pass ' +
    'Markdown files to add your own lessons',
  operands: ['[LESSON.md...]'],
  options: {
    port: {
      type: 'string',
      short: 'p',
      value: 'N',
      doc: 'Serve the lab on port N (default: 8092, or the next free port)',
    },
    lesson: { type: 'string', value: 'N', doc: 'Open the lesson with this number or name' },
    'no-open': { type: 'boolean', doc: 'Print the URL without opening a browser' },
    site: {
      type: 'string',
      value: 'FOLDER',
      doc: 'Export the lab to FOLDER as a static website and exit',
    },
  },
  examples: ['samsa learn', 'samsa learn my-lesson.md', 'samsa learn --site public/lab'],
} as const satisfies CommandDeclaration

const TYPES: Readonly<Record<string, string>> = {
  'index.html': 'text/html; charset=utf-8',
  'page.js': 'text/javascript; charset=utf-8',
  'worker.js': 'text/javascript; charset=utf-8',
  'chunk.js': 'text/javascript; charset=utf-8',
  'simulated-run.js': 'text/javascript; charset=utf-8',
  'page.css': 'text/css; charset=utf-8',
  'lessons.json': 'application/json',
  'THIRD-PARTY-NOTICES.txt': 'text/plain; charset=utf-8',
}

export async function learn(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options, operands } = parseArguments(learnDeclaration, words)
  const port = options.port === undefined ? undefined : portNumber('--port', options.port)
  const built = JSON.parse(readText(context, builtFile('lessons.json'))) as LibraryFile
  const { library, ownLessons } = withUserFiles(context, built, operands)
  const query = options.lesson === undefined ? '' : lessonQuery(library, options.lesson)
  if (options.site !== undefined) {
    await rehearse(context, ownLessons)
    return writeSite(context, options.site, library)
  }
  const bookmarks = bookmarksFile(context)
  // Rewrite the commands in the lessons to match how this program was invoked.
  const files = library.files.map(({ name, text }) => {
    return { name, text: withProgramName(text, context.program) }
  })
  const served = { ...library, files, keepsBookmarks: bookmarks !== undefined }
  const lessonNames = readLibrary(library).lessons.map(({ name }) => name)
  const server = httpServer(context, (request, response) => {
    const file = (request.url ?? '/').replace(/^\/|\?.*$/g, '') || 'index.html'
    if (file === 'bookmarks.json' && bookmarks !== undefined) {
      return serveBookmarks(context, { file: bookmarks, lessonNames }, request, response)
    }
    const type = ownValue(TYPES, file)
    const content = type === undefined ? undefined : contentOf(context, file, served)
    if (type === undefined || content === undefined) response.writeHead(404).end()
    else response.writeHead(200, { 'content-type': type, 'cache-control': 'no-cache' }).end(content)
  })
  const address = `http://localhost:${await listenOnFreePort(server, '127.0.0.1', port)}${query}`
  context.out(`lab  ${address}\n`)
  if (!options['no-open'] && context.isInteractive) openBrowser(address)
  const stopping = new AbortController()
  void rehearse(context, ownLessons, stopping.signal)
  await context.stopSignal()
  stopping.abort()
  server.close()
  server.closeAllConnections()
  return 0
}

/** Returns the end of a lesson's URL. Throws StartFailure if there is no such lesson. */
function lessonQuery(file: LibraryFile, lesson: string): string {
  const library = readLibrary(file)
  if (indexOfLesson(library, lesson) >= 0) return `/?lesson=${encodeURIComponent(lesson)}`
  const names = library.lessons.map(({ name }) => name).join(', ')
  throw usageFailure(
    `Invalid value '${lesson}' for --lesson: expected the number or name of one of ${names}.`,
  )
}

const EXPORTED_LESSONS = /^\{"version":"[^"]+",.*"files":\[\{"name":/s
/** A build script may change the page's title, or rewrite its script tag. */
const EXPORTED_PAGE = /<title>Samsa lab<|<script[^>]* src=["']?(\.\/)?page\.js\b/

function writeSite(context: CommandContext, folder: string, library: LibraryFile): number {
  try {
    createDirectory(context.fs, path.resolve(folder))
    const at = (file: string): string => path.join(folder, file)
    if (!hasMark(context, at('lessons.json'), EXPORTED_LESSONS))
      keepUserFiles(context, Object.keys(TYPES).map(at))
    // A site generator may have replaced the page of an earlier export.
    keepUserFiles(context, [at('index.html')], EXPORTED_PAGE)
    for (const file of Object.keys(TYPES)) {
      const content = contentOf(context, file, library)
      if (content === undefined) throw usageFailure(`${builtFile(file)} is missing.`)
      writeFile(context.fs, path.resolve(folder, file), content)
    }
  } catch (error) {
    if (error instanceof StartFailure || !codeOf(error)) throw error
    throw new StartFailure(
      `Cannot write the lab to ${printable(folder)}: ${codeOf(error)}.`,
      EXIT_FAILURE,
    )
  }
  const { lessons } = readLibrary(library)
  const first = encodeURIComponent(lessons[0]?.name ?? '')
  context.out(
    `Exported the lab with ${lessons.length} lessons to ${printable(folder)}\nServe this folder with a ` +
      'web server. Browsers cannot run it directly from disk.\n  to open   ' +
      `index.html?lesson=${first}\n  to print  index.html?lesson=${first}&handout\n  to embed ` +
      ` <iframe src="index.html?lesson=${first}&embed"\n              width="100%" ` +
      'height="600" allow="fullscreen"></iframe>\n',
  )
  return 0
}

function contentOf({ fs }: CommandContext, file: string, library: LibraryFile): Buffer | undefined {
  if (file === 'lessons.json') return Buffer.from(JSON.stringify(library))
  return readFile(fs, builtFile(file))
}

function builtFile(name: string): string {
  return path.join(builtFiles(), 'pages/lab', name)
}

/** Opens the URL in the default browser. Errors are ignored, because the URL is also printed. */
function openBrowser(address: string): void {
  spawn(browserOpener(process.platform), [address], { stdio: 'ignore', detached: true })
    .on('error', () => undefined)
    .unref()
}
