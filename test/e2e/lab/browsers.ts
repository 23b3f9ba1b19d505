// Serves the lab page and opens it in headless browsers. The page sends its results in POST
// requests to /report.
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
    // Keep the page running at full speed although it is not visible.
    '--disable-background-timer-throttling',
    '--disable-renderer-backgrounding',
    `--user-data-dir=${profile}`,
    url,
  ],
  firefox: (profile, url) => ['firefox-esr', '--headless', '--profile', profile, url],
}

const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' }

/** Serves the files of `folder`. An entry in `extra` adds or overrides the file with its name. */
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

/**
 * Opens `url` in a new browser. `close` kills the browser, and `pageMemory` returns the page's
 * memory use in MB.
 */
export function openBrowser(name: BrowserName, url: string) {
  const profile = mkdtempSync(path.join(tmpdir(), `samsa-lab-${name}-`))
  const [program, ...words] = COMMANDS[name](profile, url)
  // A browser has many processes, so it gets its own process group.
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

/** Returns the proportional set size (PSS) in MB of the largest renderer in the process group. */
function memoryOfPage(group: number): number {
  const sizes = readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map((pid) => {
      try {
        // The process name, in parentheses, is followed by the state, parent and process group.
        const stat = readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/^.*\) /, '')
        if (Number(stat.split(' ')[2]) !== group) return 0
        const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8')
        if (!/--type=renderer|-contentproc/.test(command)) return 0
        const memory = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8')
        return Number(/^Pss:\s+(\d+)/m.exec(memory)![1]) / 1024
      } catch {
        // The process has exited in the meantime.
        return 0
      }
    })
  return Math.round(Math.max(...sizes))
}
