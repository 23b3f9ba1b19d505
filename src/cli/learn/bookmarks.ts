// Stores a learner's progress in a file for `samsa learn`. Browser storage is not enough, because
// it is tied to the port, which changes whenever 8092 is in use.
import type { IncomingMessage, ServerResponse } from 'node:http'
import path from 'node:path'
import { createDirectory } from '../../../storage/fs/durable-directory.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { exchangeFile, readFile } from '../../../storage/fs/whole-file.ts'
import { mergeLogs, type ProgressLog, readLog, writeLog } from '../../addons/lab/bookmarks.ts'
import { endResponse, readBody } from '../../net/http-messages.ts'
import type { CommandContext } from '../shared/context.ts'

const MAX_BOOKMARK_BYTES = 64 * 1024
/**
 * The allowed Host headers. This guards against DNS rebinding, where another site points its name
 * at this machine.
 */
const THIS_MACHINE = /^(localhost|127\.0\.0\.1)(:\d+)?$/

/** Returns the path of the progress file, or undefined if the user has no home directory. */
export function bookmarksFile({ environment }: CommandContext): string | undefined {
  const { XDG_STATE_HOME, LOCALAPPDATA, HOME } = environment
  const folder = XDG_STATE_HOME || LOCALAPPDATA || (HOME && path.join(HOME, '.local/state'))
  return folder ? path.join(folder, 'samsa/lab.json') : undefined
}

/**
 * Handles GET and PUT of the progress. A PUT is merged into the file, because a tab does not know
 * what other browsers have saved since it opened.
 */
export function serveBookmarks(
  { fs }: CommandContext,
  { file, lessonNames }: { readonly file: string; readonly lessonNames: readonly string[] },
  request: IncomingMessage,
  response: ServerResponse,
): void {
  const onDisk = (work: () => void): void => {
    try {
      work()
    } catch (error) {
      if (!codeOf(error)) throw error
      response.writeHead(507).end()
    }
  }
  const saved = (): ProgressLog => readLog(readFile(fs, file)?.toString() ?? '', lessonNames) ?? []
  if (!THIS_MACHINE.test(request.headers.host ?? '')) return void response.writeHead(403).end()
  if (request.method !== 'PUT') {
    return onDisk(() => {
      const kept = writeLog(saved())
      response.writeHead(200, { 'content-type': 'application/json', 'cache-control': 'no-store' })
      response.end(kept)
    })
  }
  const save = (body: Buffer | undefined): void => {
    if (body === undefined) {
      response.writeHead(413, { 'content-length': 0 }).flushHeaders()
      return endResponse(response, '')
    }
    const received = readLog(body.toString(), lessonNames)
    if (received === undefined) return void response.writeHead(400).end()
    onDisk(() => {
      createDirectory(fs, path.dirname(file))
      exchangeFile(fs, file, writeLog(mergeLogs(saved(), received)))
      response.writeHead(204).end()
    })
  }
  void readBody(request, response, MAX_BOOKMARK_BYTES).then(save, () => response.destroy())
}
