// Browsers without a window that open a page, which tells what it found by a POST to /report.
import { spawn } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import path from 'node:path'

export type BrowserName = 'chromium' | 'firefox'

const COMMANDS: Record<BrowserName, (profile: string, url: string) => readonly string[]> = {
  chromium: (profile, url) => [
    'chromium',
    '--headless=new',
    '--no-sandbox',
    '--disable-gpu',
    '--window-size=1440,900',
    // Nobody looks, and it shall play nevertheless.
    '--disable-background-timer-throttling',
    '--disable-renderer-backgrounding',
    `--user-data-dir=${profile}`,
    url,
  ],
  firefox: (profile, url) => ['firefox-esr', '--headless', '--profile', profile, url],
}

const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' }

/** Serves a folder and what `extra` holds, each by its name. */
export async function servePage(folder: string, extra: ReadonlyMap<string, string>) {
  let report: (text: string) => void = () => undefined
  const server = createServer((request, response) => {
    const name = new URL(request.url!, 'http://localhost').pathname.slice(1) || 'index.html'
    if (request.method === 'POST') {
      const chunks: Buffer[] = []
      request.on('data', (chunk) => chunks.push(chunk))
      request.on('end', () => {
        report(Buffer.concat(chunks).toString())
        response.end()
      })
      return
    }
    const file = path.join(folder, name)
    const content = extra.get(name) ?? (existsSync(file) ? readFileSync(file) : undefined)
    const type = TYPES[path.extname(name)] ?? 'application/json'
    if (content === undefined) response.writeHead(404).end()
    else response.writeHead(200, { 'content-type': type }).end(content)
  })
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve)
  })
  const { port } = server.address() as { port: number }
  return {
    address: `http://127.0.0.1:${port}/`,
    listen(told: (text: string) => void) {
      report = told
    },
    close: () => {
      server.close()
      server.closeAllConnections()
    },
  }
}

/** Opens the address. `close` ends the browser, `pageMemory` tells the megabytes of its page. */
export function openBrowser(name: BrowserName, url: string) {
  const profile = mkdtempSync(path.join(tmpdir(), `samsa-lab-${name}-`))
  const [program, ...words] = COMMANDS[name](profile, url)
  // A group of its own: a browser is many processes.
  const child = spawn(program!, words, { stdio: 'ignore', detached: true })
  if (child.pid === undefined) {
    rmSync(profile, { recursive: true })
    throw new Error(`${program} does not start. On Debian: apt install ${program}`)
  }
  const end = (): void => {
    process.kill(-child.pid!, 'SIGKILL')
  }
  process.once('exit', end)
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1))
  return {
    close: () => {
      process.off('exit', end)
      end()
      setTimeout(() => rmSync(profile, { recursive: true, force: true, maxRetries: 5 }), 500)
    },
    pageMemory: () => memoryOfPage(child.pid!),
  }
}

/** Of the largest process that draws pages; what it shares with others counts in part. */
function memoryOfPage(group: number): number {
  const sizes = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map((pid) => {
      try {
        // Name in parentheses, state, parent, process group.
        const stat = readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/^.*\) /, '')
        if (Number(stat.split(' ')[2]) !== group) return 0
        const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8')
        if (!/--type=renderer|-contentproc/.test(command)) return 0
        const memory = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8')
        return Number(/^Pss:\s+(\d+)/m.exec(memory)![1]) / 1024
      } catch {
        // It has ended meanwhile.
        return 0
      }
    })
  return Math.round(Math.max(...sizes))
}
