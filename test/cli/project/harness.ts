// A repository in a temporary folder, in which `samsa` runs as a real process.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { onTestFinished } from 'vitest'
import { samsaProgram } from '../../support/samsa-process.ts'

export const FREE_PORTS = 'port: 0\nschema-registry-port: 0\nno-console: true\nseed: seed\n'

export async function repository(files: Record<string, string> = {}) {
  const program = await samsaProgram()
  const root = fs.realpathSync(fs.mkdtempSync(path.join(tmpdir(), 'samsa-')))
  const folders = new Set<string>()
  const write = (name: string, text: string) => {
    fs.mkdirSync(path.dirname(path.join(root, name)), { recursive: true })
    fs.writeFileSync(path.join(root, name), text)
  }
  const run = (line: string | string[], { folder = '.', input = '', env = {} } = {}) => {
    const cwd = path.join(root, folder)
    folders.add(folder)
    const words = typeof line === 'string' ? line.split(' ') : line
    return new Promise<{ code: unknown; out: string; error: string }>((resolve) => {
      const child = execFile(
        process.execPath,
        [program, ...words],
        { cwd, env },
        (failure, out, error) => resolve({ code: failure?.code ?? 0, out, error }),
      )
      child.stdin!.on('error', () => undefined).end(input)
    })
  }
  const ok = async (...values: Parameters<typeof run>) => {
    const { code, out, error } = await run(...values)
    if (code !== 0)
      throw new Error(`samsa ${String(values[0])} exited with ${String(code)}: ${error}`)
    return out
  }
  const children: (() => Promise<unknown>)[] = []
  /** Starts a broker in the foreground, and resolves with its port when it is ready. */
  const foreground = async (words: string[] = [], { folder = '.', env = {} } = {}) => {
    const cwd = path.join(root, folder)
    const child = spawn(process.execPath, [program, 'start', ...words], { cwd, env })
    const exited = once(child, 'exit').then(([code]) => code)
    const end = () => (child.kill('SIGTERM'), exited)
    children.push(end)
    let out = ''
    const port = await new Promise<string>((resolve, reject) => {
      child.stderr.on('data', (text) => reject(new Error(String(text))))
      child.stdout.on('data', (text) => {
        const [, found] = /listening +localhost:(\d+)[^]*Try it/.exec((out += text)) ?? []
        if (found) resolve(found)
      })
    })
    return { port, pid: child.pid, exited, end }
  }
  fs.mkdirSync(path.join(root, '.git'))
  for (const [name, text] of Object.entries(files)) write(name, text)
  onTestFinished(async () => {
    for (const end of children) await end()
    for (const folder of folders)
      if (fs.existsSync(path.join(root, folder))) await run('stop', { folder })
    fs.rmSync(root, { recursive: true })
  })
  const status = async (folder = '.') => JSON.parse((await run('status --json', { folder })).out)
  const values = async (topic: string, folder = '.') =>
    (await ok(`consume ${topic} --from-beginning`, { folder }))
      .split('\n')
      .filter(Boolean)
      .toSorted()
  return { root, write, run, ok, foreground, status, values }
}
