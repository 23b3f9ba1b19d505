import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { describe, expect, test } from 'vitest'
import { pause, systemClock } from '../../../base/clock.ts'
import { quoteForShell } from '../../../base/shell-words.ts'
import { readFiles } from '../../../src/cli/shared/project/files.ts'
import { runCommand } from '../../../src/cli/commands.ts'
import { EXERCISES } from '../../../src/grader/catalog.ts'
import { LANGUAGES } from '../../../src/cli/exercise/starter.ts'
import { isAlive } from '../../../src/platform/signals.ts'
import { allPrograms } from '../../../src/platform/programs.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { documentOf } from '../../testing/trace/saved.ts'
import { fakeContext } from '../fake-context.ts'
import { temporaryFolder } from './temporary-folder.ts'
import { fullTest } from '../../support/full-test.ts'

async function samsa(words, more = {}) {
  const context = fakeContext({ fs: nodeFileSystem(), clock: systemClock(), pause, ...more })
  const exitCode = await runCommand(context, ['exercise', ...words])
  return { exitCode, ...context.printed }
}

describe('samsa exercise', () => {
  test('lists six exercises and six stages within 80 columns, and as JSON', async () => {
    const { out } = await samsa([])
    for (const { name } of EXERCISES) expect(out).toContain(name)
    expect(out.split('\n').filter((line) => line.length > 80)).toEqual([])
    expect(JSON.parse((await samsa(['--json'])).out)).toHaveLength(12)
  })

  test.each([
    [['chek'], "Unknown action 'chek'"],
    [['start'], 'Missing argument NAME'],
    [['start', 'balance'], 'Did you mean balances?'],
    [['start', '1', '--language', 'go'], 'omit --language'],
    [['check', '1'], 'after --'],
    [['check', '1', 'node', 'main.js', '--json'], 'after --'],
    [['check', '1', '--timeout', '0', '--', 'node'], "Invalid value '0' for --timeout"],
  ])('rejects %j', async (words, message) => {
    const { exitCode, error } = await samsa(words)
    expect(error).toContain(message)
    expect(exitCode).toBe(2)
  })
})

describe('samsa exercise start', () => {
  test('writes a task that names its topics and lesson, and a starter in each language', async () => {
    const root = temporaryFolder()
    for (const { name, title, lesson, topics } of EXERCISES) {
      for (const [language, { program }] of LANGUAGES) {
        const folder = path.join(root, name, language)
        expect((await samsa(['start', name, '-l', language, '--dir', folder])).exitCode).toBe(0)
        const task = readFileSync(path.join(folder, 'TASK.md'), 'utf8')
        const parts = [
          title,
          `/clone/bin/samsa learn --lesson ${lesson}`,
          `/clone/bin/samsa exercise check ${name} -- `,
        ]
        for (const part of [...parts, ...Object.keys(topics)]) expect(task).toContain(part)
        expect(readFileSync(path.join(folder, program), 'utf8')).toContain('BOOTSTRAP_SERVERS')
      }
    }
  })

  test.each([
    ['1', ['-l', 'javascript']],
    ['1', []],
    ['broker-1', ['-l', 'typescript']],
    ['broker-1', ['-l', 'python']],
    ['broker-1', []],
  ])('prints and writes commands that work in the new folder: %s %j', async (name, options) => {
    const folder = path.join(temporaryFolder(), 'my $work')
    const { out } = await samsa(['start', name, ...options, '--dir', folder], {
      program: 'npx samsa',
    })
    expect(out).toContain(`  cd ${quoteForShell(process.platform, folder)}\n`)
    expect(out).toContain('  /clone/bin/samsa exercise check ')
    const pages = [...readFiles(folder)].filter(([file]) => file.endsWith('.md'))
    const programs = pages.flatMap(
      ([, text]) =>
        text
          .toString()
          .replaceAll(/- run: .*|^ +timeout --foreground \d+ /gm, '')
          .match(/[^`\n]*samsa(?= (exercise|learn|log) )/g) ?? [],
    )
    expect(new Set(programs)).toEqual(new Set(['/clone/bin/samsa']))
  })

  test('keeps the workflow for teachers, which installs its own Samsa', async () => {
    const folder = temporaryFolder()
    await samsa(['start', 'broker-1', '--dir', folder])
    const page = readFileSync(path.join(folder, 'course', 'teaching.md'), 'utf8')
    expect(page).toContain('- run: samsa exercise check')
    expect(readFileSync(path.join(folder, 'course', 'README.md'), 'utf8')).not.toContain('npx')
  })

  test('writes nothing if one of the files exists', async () => {
    const folder = temporaryFolder({ 'main.py': 'my work' })
    const { exitCode, error } = await samsa(['start', '2', '-l', 'python', '--dir', folder])
    expect([exitCode, error]).toEqual([1, expect.stringContaining('main.py already exists')])
    expect(nodeFileSystem().readdir(folder)).toEqual(['main.py'])
    expect(readFileSync(path.join(folder, 'main.py'), 'utf8')).toBe('my work')
  })
})

describe('samsa exercise check', () => {
  const check = (script, options = [], more = {}) => {
    const timeline = path.join(temporaryFolder(), 'timeline.html')
    const words = ['check', '2', '--json', '--timeline', timeline, ...options]
    return samsa([...words, '--', process.execPath, '-e', script], more)
  }

  fullTest('names the folder of the starter if the program fails in its parent', async () => {
    const run = async (files: string[], ...command: string[]) => {
      const { fs, addFile } = fakeContext()
      for (const file of files) addFile(file, '')
      const timeline = path.join(temporaryFolder(), 'timeline.html')
      const stat = (file: string) => fs.stat(path.posix.join('/', file))
      const more = { fs: Object.assign(nodeFileSystem(), { stat }), environment: process.env }
      const words = ['check', 'ordered-events', '--timeline', timeline, '--', ...command]
      return (await samsa(words, more)).error.includes("Run 'cd ordered-events'")
    }
    const starter = '/ordered-events/TASK.md'
    expect(await run([starter], './missing/python', 'main.py')).toBe(true)
    expect(await run([starter], process.execPath, 'missing.js')).toBe(true)
    expect(await run([starter], process.execPath, 'ordered-events/missing.js')).toBe(false)
    expect(await run([starter, '/TASK.md'], './missing/python')).toBe(false)
    expect(await run([], './missing/python')).toBe(false)
  })

  test('reports a crash with its output, and passes no control URL', async () => {
    const script = 'console.error("url:", process.env.SAMSA_CONTROL_URL); process.exitCode = 3'
    const environment = { ...process.env, SAMSA_CONTROL_URL: 'http://127.0.0.1:1' }
    const { exitCode, out } = await check(script, [], { environment })
    expect(exitCode).toBe(1)
    expect(JSON.parse(out)).toMatchObject({
      passed: false,
      reason: 'crashed',
      message: 'Instance 1 exited with code 3 before it connected to Kafka.',
      output: ['[1] url: undefined'],
    })
  })

  fullTest('names the order that a program loses by committing first', async () => {
    const program = path.resolve('test/e2e/exercises/programs/solutions.mjs')
    const timeline = path.join(temporaryFolder(), 'timeline.html')
    const command = [process.execPath, program, 'at-least-once', 'commit-first']
    const words = ['check', 'at-least-once', '--timeline', timeline, '--', ...command]
    const { exitCode, out } = await samsa(words, { environment: process.env })
    expect(exitCode).toBe(1)
    expect(out).toMatch(/killed instance 1 right after it committed (order-\d)[^]*\1 .* was lost/)
    expect(out).toContain('Hint:')
  })

  fullTest('shows the transaction of the aborted order as aborted in the timeline', async () => {
    const program = path.resolve('test/e2e/exercises/programs/solutions.mjs')
    const timeline = path.join(temporaryFolder(), 'timeline.html')
    const command = [process.execPath, program, 'exactly-once', 'uncommitted']
    const words = ['check', 'exactly-once', '--json', '--timeline', timeline, '--', ...command]
    const { reason, id } = JSON.parse((await samsa(words, { environment: process.env })).out)
    expect(reason).toBe('aborted-input')
    const { records } = documentOf(timeline).timelines[0]!
    expect(records.find(({ key }) => key === id)).toMatchObject({ transaction: 'aborted' })
  })

  fullTest('reports a program that never connects', async () => {
    const { out } = await check('setInterval(() => {}, 1000)', ['--timeout', '1'], {
      pause: () => pause(1),
    })
    expect(JSON.parse(out).reason).toBe('never-connected')
  })

  fullTest('keeps the timeline of an earlier failure on Ctrl-C', async () => {
    const program = path.resolve('test/e2e/exercises/programs/solutions.mjs')
    const timeline = path.join(temporaryFolder(), 'timeline.html')
    writeFileSync(timeline, 'earlier')
    const stop = Promise.withResolvers<string>()
    const error = (text) => text.includes('Samsa rejected') && stop.resolve('SIGINT')
    const more = { error, stopSignal: () => stop.promise, environment: process.env }
    const command = [process.execPath, program, 'ordered-events', 'right']
    const words = ['check', 'ordered-events', '--json', '--timeline', timeline, '--', ...command]
    const { out } = await samsa(words, more)
    expect(JSON.parse(out)).toMatchObject({ reason: 'interrupted', timeline: null })
    expect(readFileSync(timeline, 'utf8')).toBe('earlier')
  })

  test('ends the program and its children on Ctrl-C', async () => {
    const script = `
      const words = ['-e', 'setInterval(() => {}, 1000)']
      const { pid } = require('node:child_process').spawn(process.execPath, words, { detached: true })
      console.log('pids', process.pid, pid)`
    let pids: number[] = []
    let interrupt
    // Without a listener, a second Ctrl-C would end Samsa before it has ended the program.
    const listenerCounts = [process.listenerCount('SIGINT')]
    const interrupted = new Promise((resolve) => (interrupt = resolve))
    const error = (text) => {
      if (!text.includes('pids')) return
      pids = text.split('pids ')[1].trim().split(' ').map(Number)
      listenerCounts.push(process.listenerCount('SIGINT') - 1)
      interrupt('SIGINT')
    }
    const more = { error, stopSignal: () => interrupted, environment: process.env }
    const { exitCode, out } = await check(script, ['--verbose'], more)
    expect(exitCode).toBe(130)
    expect(JSON.parse(out)).toMatchObject({ passed: false, reason: 'interrupted' })
    expect(pids).toHaveLength(2)
    expect(listenerCounts).toEqual(Array(2).fill(process.listenerCount('SIGINT')))
    // In a container, nothing may reap an orphan. Its command line is then empty.
    const isRunning = async (pid) =>
      isAlive(pid) && (await allPrograms()).find((one) => one.pid === pid)?.command !== ''
    for (const pid of pids) while (await isRunning(pid)) await pause(10)
  })

  test('rejects a command that does not exist', async () => {
    const words = ['check', '2', '--', path.join(temporaryFolder(), 'missing')]
    const { exitCode, error } = await samsa(words)
    expect(error).toContain('missing')
    expect(exitCode).toBe(process.platform === 'win32' ? 1 : 2)
  })
})
