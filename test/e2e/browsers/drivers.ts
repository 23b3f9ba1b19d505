// Starts Debian's Firefox and WebKit, which Playwright cannot drive. Both take WebDriver commands:
// WebKit over HTTP, and Firefox over its Marionette socket.
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import path from 'node:path'
import { stablePort } from '../../support/port.ts'
import { type Program, startProgram } from '../../support/program.ts'
import { until } from '../../support/until.ts'

const START_MS = 120_000
export const WINDOW = { width: 1366, height: 900 }

/** The path of each command in WebDriver's HTTP protocol, by its name in Marionette. */
const PATHS = {
  Navigate: 'url',
  ExecuteScript: 'execute/sync',
  ElementClick: 'element/ID/click',
  ElementSendKeys: 'element/ID/value',
  PerformActions: 'actions',
  SetWindowRect: 'window/rect',
  Back: 'back',
  TakeScreenshot: 'screenshot',
}

export interface Driver {
  /** Resolves with the command's value. `id` is the element that the command is about. */
  send(command: keyof typeof PATHS, parameters?: { id?: string; [name: string]: unknown })
  close(): Promise<void>
}

/** `home` is an empty folder for the browser's profile. Its output goes to `logFile`. */
export const DRIVERS: Record<string, (home: string, logFile: string) => Promise<Driver>> = {
  async firefox(home, logFile) {
    const port = await stablePort()
    const profile = path.join(home, 'profile')
    mkdirSync(profile)
    writeFileSync(path.join(profile, 'user.js'), `user_pref("marionette.port", ${port});\n`)
    // In offline mode, Firefox connects only to this machine.
    const words = ['--headless', '--offline', '--marionette', '--profile', profile]
    const firefox = startProgram('firefox-esr', words, { logFile, env: environment(home) })
    await firefox.ready(/Listening on port/, START_MS)
    const call = await marionette(connect(port, '127.0.0.1'))
    await call('WebDriver:NewSession', {})
    return {
      send: async (command, parameters = {}) =>
        (await call(`WebDriver:${command}`, parameters))?.value,
      close: () => stop(firefox),
    }
  },

  async webkit(home, logFile) {
    const port = await stablePort()
    const screen = `${WINDOW.width}x${WINDOW.height}x24`
    const display = startProgram(
      'Xvfb',
      ['-displayfd', '1', '-nolisten', 'tcp', '-screen', '0', screen],
      { logFile },
    )
    const [, number] = await display.ready(/^(\d+)$/m, START_MS)
    const env = { ...environment(home), DISPLAY: `:${number}` }
    const driver = startProgram('WebKitWebDriver', [`--port=${port}`], { logFile, env })
    const call = async (method: string, route: string, parameters?: object) => {
      const body = method === 'POST' ? JSON.stringify(parameters) : undefined
      const response = await fetch(`http://127.0.0.1:${port}/${route}`, { method, body })
      const { value } = JSON.parse(await response.text())
      if (!response.ok) throw new Error(`${value.error}: ${value.message}`)
      return value
    }
    await until('WebKitWebDriver', START_MS, () => call('GET', 'status').catch(() => false))
    const { sessionId } = await call('POST', 'session', { capabilities: {} })
    return {
      send(command, { id = '', ...parameters } = {}) {
        const route = `session/${sessionId}/${PATHS[command].replace('ID', id)}`
        return call(command === 'TakeScreenshot' ? 'GET' : 'POST', route, parameters)
      },
      close: () => call('DELETE', `session/${sessionId}`).finally(() => stop(driver, display)),
    }
  },
}

function environment(home: string): NodeJS.ProcessEnv {
  return { PATH: process.env['PATH'], HOME: home, LANG: 'C.UTF-8' }
}

async function stop(...programs: Program[]): Promise<void> {
  for (const program of programs) await program.stop()
}

/** Returns a function that sends one command at a time. Each message is `LENGTH:JSON`. */
async function marionette(socket: Socket) {
  const chunks = socket[Symbol.asyncIterator]()
  let unread = Buffer.alloc(0)
  let commands = 0
  async function receive() {
    for (;;) {
      const start = unread.indexOf(':') + 1
      const end = start + Number(unread.toString('latin1', 0, start - 1))
      if (start > 0 && unread.length >= end) {
        const message = unread.toString('utf8', start, end)
        unread = unread.subarray(end)
        return JSON.parse(message)
      }
      const { value, done } = await chunks.next()
      if (done) throw new Error('Firefox has closed the connection')
      unread = Buffer.concat([unread, value])
    }
  }
  await once(socket, 'connect')
  // Firefox sends a greeting first.
  await receive()
  return async (name: string, parameters: object) => {
    const message = JSON.stringify([0, ++commands, name, parameters])
    socket.write(`${Buffer.byteLength(message)}:${message}`)
    const [, , error, result] = await receive()
    if (error) throw new Error(`${error.error}: ${error.message}`)
    return result
  }
}
