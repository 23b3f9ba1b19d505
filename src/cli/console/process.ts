// The process that serves the console of a broker: it gets its connections from the broker's
// process and ends when nobody has looked for a while, or with the broker.
import { spawn } from 'node:child_process'
import type { Socket } from 'node:net'
import process from 'node:process'
import { answerTo } from '../process/asking.ts'
import type { DoorOptions } from './door.ts'

/** Set for a console that gets its connections from its parent. */
export const HANDED_SOCKETS = 'CONSOLE_GETS_SOCKETS'

/** Password of such a console's page. */
export const PAGE_TOKEN = 'CONSOLE_TOKEN'

/** Comes with a connection. */
export const CONNECTION = 'connection'
export type HandedSocket = typeof CONNECTION

/** Nobody has looked for a while; so many connections were taken until then. */
export interface IdleConsole {
  readonly taken: number
}

export interface ConsoleProcess {
  take(socket: Socket): void
  end(): void
}

/** `ended` is called when it takes no more connections. */
export function startConsole(options: DoorOptions, ended: () => void): ConsoleProcess {
  const { bootstrap, askNodes, token, registry } = options
  const words = ['console', '-b', bootstrap]
  if (registry !== undefined) words.push('--schema-registry', registry)
  const child = spawn(process.execPath, [...process.execArgv, process.argv[1]!, ...words], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    env: { ...process.env, [HANDED_SOCKETS]: '1', [PAGE_TOKEN]: token },
  })
  let given = 0
  const end = (): void => {
    ended()
    if (child.connected) child.disconnect()
  }
  // Node hands over one at a time, and forgets the others when the process ends.
  const waiting = new Set<Socket>()
  const gone = (): void => {
    ended()
    for (const socket of waiting) socket.destroy()
  }
  child.once('exit', gone)
  child.once('error', gone)
  child.on('message', (message: IdleConsole | object) => {
    if (!('taken' in message)) {
      void answerTo(message, askNodes, (answer) => {
        if (child.connected) child.send(answer)
      })
      // One that is on its way still has to be served.
    } else if (message.taken === given) end()
  })
  child.unref()
  // In Bun the parent's end of the channel has no unref().
  child.channel?.unref?.()
  return {
    take: (socket) => {
      given++
      waiting.add(socket)
      // A process that has just ended: the browser tries again by itself.
      child.send(CONNECTION, socket, (error) => {
        waiting.delete(socket)
        if (error !== null) socket.destroy()
      })
    },
    end,
  }
}
