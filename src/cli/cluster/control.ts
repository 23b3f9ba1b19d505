// How `samsa cluster kill 2` in one terminal reaches the launcher in another: one line of JSON each
// way over a socket in the cluster's directory, which only its owner may open.
import { connect, createServer, type Server } from 'node:net'
import path from 'node:path'
import { StartFailure } from '../../config/start-failure.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import type { ApacheKafka } from './plan.ts'

export interface Command {
  /** swap: stops a node and starts it with another program or address. leave: the launcher ends and
   * the nodes go on, which only those of Apache Kafka can. */
  readonly name:
    | 'status'
    | 'kill'
    | 'pause'
    | 'resume'
    | 'restart'
    | 'add'
    | 'stop'
    | 'swap'
    | 'leave'
  /** stop: all where there is none. */
  readonly node?: number
  /** add: with a vote. */
  readonly voter?: boolean
  /** swap: its next program; Samsa where there is none. */
  readonly apache?: ApacheKafka
  /** swap: its next address. */
  readonly host?: string
}

/** What the launcher answers: a value for JSON, or the sentence of a failure. */
type Answer = { readonly reply: unknown } | { readonly failure: string; readonly exitCode: number }

const SOCKET = 'control.sock'
/** Of a request; an answer has some hundred bytes for each node. */
const MAX_BYTES = 64 * 1024
/** Before a command is whole. */
const SILENCE_MS = 30_000
/** Longest name of a socket on macOS; Linux has some more. */
const MAX_PATH = 103

/** Rejects with StartFailure when the socket cannot be made. */
export async function serveCommands(
  directory: string,
  run: (command: Command) => Promise<unknown>,
): Promise<Server> {
  const server = createServer((socket) => {
    let text = ''
    socket.on('error', () => undefined)
    socket.setTimeout(SILENCE_MS, () => socket.destroy())
    socket.setEncoding('utf8')
    socket.on('data', (chunk: string) => {
      text += chunk
      if (text.length > MAX_BYTES) socket.destroy()
      else if (text.endsWith('\n')) {
        // A command may take long.
        socket.setTimeout(0)
        void answerTo(text, run).then((answer) => socket.end(`${JSON.stringify(answer)}\n`))
      }
    })
  })
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject)
    server.listen(socketPath(directory), resolve)
  })
  return server
}

async function answerTo(
  text: string,
  run: (command: Command) => Promise<unknown>,
): Promise<Answer> {
  try {
    return { reply: await run(JSON.parse(text) as Command) }
  } catch (error) {
    if (error instanceof StartFailure) return { failure: error.sentence, exitCode: error.exitCode }
    return { failure: `The launcher failed: ${String(error)}`, exitCode: 1 }
  }
}

/** undefined when no launcher runs there. Rejects with StartFailure when it refuses. */
export function sendCommand(directory: string, command: Command): Promise<unknown> {
  return new Promise((resolve, reject) => {
    let text = ''
    const socket = connect(socketPath(directory))
    socket.setEncoding('utf8')
    socket.on('connect', () => socket.write(`${JSON.stringify(command)}\n`))
    socket.on('data', (chunk: string) => {
      text += chunk
    })
    socket.on('error', (error) => {
      const isNobody = ['ENOENT', 'ECONNREFUSED', 'ENOTDIR'].includes(codeOf(error) ?? '')
      if (isNobody) resolve(undefined)
      else reject(new StartFailure(`The launcher cannot be reached: ${error.message}.`, 1, error))
    })
    socket.on('end', () => {
      if (text === '') return reject(new StartFailure('The launcher ended before it answered.'))
      const answer = JSON.parse(text) as Answer
      if ('reply' in answer) resolve(answer.reply)
      else reject(new StartFailure(answer.failure, answer.exitCode))
    })
  })
}

/** The system limits the length of the name, not of the place: the shorter way there is taken. */
export function socketPath(directory: string): string {
  const absolute = path.resolve(directory, SOCKET)
  const relative = path.relative('', absolute)
  const shorter = relative.length < absolute.length ? relative : absolute
  if (Buffer.byteLength(shorter) <= MAX_PATH) return shorter
  throw new StartFailure(
    `${directory} has too long a path for a socket: change into it, or choose another --data-dir.`,
  )
}
