// `samsa learn`: the lab, a page in which a cluster runs. This process only hands out its files, which
// came with the package, and lessons that somebody has written.
import { ownValue } from '../../base/own-value.ts'
import { spawn } from 'node:child_process'
import type { IncomingMessage, ServerResponse } from 'node:http'
import path from 'node:path'
import { readFile } from '../../storage/fs/whole-file.ts'
import { EXIT_FAILURE, StartFailure } from '../config/start-failure.ts'
import { BadLesson, readLesson } from '../lab/lesson.ts'
import { httpServer } from '../net/http-server.ts'
import { type CommandDeclaration, parseArguments } from './arguments.ts'
import { builtFiles } from './built-files.ts'
import { portNumber } from './configuration.ts'
import { listenNear } from './console-port.ts'
import { type CommandContext, readText } from './context.ts'
import { asTyped } from './hints.ts'

export const learnDeclaration = {
  name: 'learn',
  summary: 'Opens the lab: lessons on Kafka with a cluster that runs in the browser.',
  operands: ['[LESSON.md...]'],
  options: {
    port: {
      type: 'string',
      short: 'p',
      value: 'N',
      doc: 'Port of the page; 8092 or the next free.',
    },
    'no-open': { type: 'boolean', doc: 'Prints the address and leaves the browser alone.' },
  },
  examples: ['samsa learn', 'samsa learn my-lesson.md'],
} as const satisfies CommandDeclaration

const TYPES: Readonly<Record<string, string>> = {
  'index.html': 'text/html; charset=utf-8',
  'page.js': 'text/javascript; charset=utf-8',
  'worker.js': 'text/javascript; charset=utf-8',
  'page.css': 'text/css; charset=utf-8',
  'lessons.json': 'application/json',
}

interface LessonFile {
  readonly name: string
  readonly text: string
}

export async function learn(context: CommandContext, words: readonly string[]): Promise<number> {
  const { options, operands } = parseArguments(learnDeclaration, words)
  const port = options.port === undefined ? undefined : portNumber('--port', options.port)
  const own = operands.map((file) => ownLesson(context, file))
  const page = path.join(builtFiles(), 'pages/lab')
  const server = httpServer(context, (request, response) => {
    serve(request, response, (file) => contentOf(context, path.join(page, file), own))
  })
  const address = `http://localhost:${await listenNear(server, '127.0.0.1', port)}`
  context.out(`lab  ${address}\n`)
  if (!options['no-open'] && context.isInteractive === true) openBrowser(address)
  await context.stopSignal()
  server.close()
  server.closeAllConnections()
  return 0
}

function ownLesson(context: CommandContext, file: string): LessonFile {
  const text = readText(context, file)
  try {
    readLesson(text)
  } catch (error) {
    if (!(error instanceof BadLesson)) throw error
    throw new StartFailure(`${file} is no lesson. ${error.message}`, EXIT_FAILURE)
  }
  return { name: path.parse(file).name, text }
}

function serve(
  request: IncomingMessage,
  response: ServerResponse,
  read: (file: string) => Uint8Array | string | undefined,
): void {
  const file = (request.url ?? '/').replace(/^\/|\?.*$/g, '') || 'index.html'
  const type = ownValue(TYPES, file)
  const content = type === undefined ? undefined : read(file)
  if (type === undefined || content === undefined) response.writeHead(404).end()
  else response.writeHead(200, { 'content-type': type, 'cache-control': 'no-cache' }).end(content)
}

/** Lessons that were named come first. Their commands call this program as it was called. */
function contentOf(
  { fs, program }: CommandContext,
  file: string,
  own: readonly LessonFile[],
): Uint8Array | string | undefined {
  const bytes = readFile(fs, file)
  if (bytes === undefined || path.basename(file) !== 'lessons.json') return bytes
  const library = JSON.parse(Buffer.from(bytes).toString()) as { readonly files: LessonFile[] }
  const files = [...own, ...library.files].map(({ name, text }) => {
    return { name, text: asTyped(text, program) }
  })
  return JSON.stringify({ ...library, files })
}

/** The address is printed as well, so it does no harm where there is no browser. */
function openBrowser(address: string): void {
  const program = { darwin: 'open', win32: 'explorer' }[process.platform as string] ?? 'xdg-open'
  spawn(program, [address], { stdio: 'ignore', detached: true })
    .on('error', () => undefined)
    .unref()
}
