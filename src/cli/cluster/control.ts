// How `samsa cluster kill 2` in one terminal reaches the launcher in another: one line of JSON each
// way over a local socket of the cluster's directory, which only its owner may write to.
import { connect, createServer, type Server } from 'node:net'
import { StartFailure } from '../../config/start-failure.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { type LocalSocket, localSocket } from '../platform/local-socket.ts'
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
    const { address } = controlSocket(directory)
    server.once('error', (error) => {
      const advice = 'Choose a directory on a local disk with --data-dir.'
      const text = `Cannot listen for cluster commands on ${address} (${codeOf(error)}).`
      const isTaken = codeOf(error) === 'EADDRINUSE'
      const next = isTaken ? 'Another launcher is starting this cluster.' : advice
      reject(new StartFailure(`${text} ${next}`, 1, error))
    })
    server.listen(address, resolve)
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
    if (error instanceof StartFailure) return { failure: error.message, exitCode: error.exitCode }
    return { failure: `The launcher failed: ${String(error)}`, exitCode: 1 }
  }
}

/** undefined when no launcher runs there. Rejects with StartFailure when it refuses. */
export function sendCommand(directory: string, command: Command): Promise<unknown> {
  return new Promise((resolve, reject) => {
    let text = ''
    const socket = connect(controlSocket(directory).address)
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

export function controlSocket(directory: string): LocalSocket {
  return localSocket(process.platform, directory, SOCKET)
}
