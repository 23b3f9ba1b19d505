// Provokes each message that prints a command, on a broker with another port than the default, and
// runs that command as printed. Another project's broker on 9092 must get no connection.
import { expect, test, vi } from 'vitest'
import { runCommand } from '../../src/cli/commands.ts'
import { createDirectory } from '../../storage/fs/durable-directory.ts'
import { writeFile } from '../../storage/fs/whole-file.ts'
import { fakeContext } from '../cli/fake-context.ts'
import { sampledTest } from '../support/full-test.ts'
import { stepUntil } from '../support/until.ts'
import { Machine } from './machine.ts'

const AT = '-b localhost:19092'
const COMMAND = /(?:echo (\w+) ?\| )?(samsa (?:topics|groups|transactions|produce|seed)\b[^'\n]*)/

class Project extends Machine {
  decoyConnections = 0

  static async open() {
    const project = new Project()
    await project.network.listen({ host: 'localhost', port: 9092 }, () => {
      project.decoyConnections++
      return undefined
    })
    await project.start({ set: ['listeners=PLAINTEXT://localhost:19092', 'log.dirs=/data'] })
    await project.run(`topics create orders ${AT}`)
    return project
  }

  /** A command that still runs when it prints `until` is interrupted. */
  async run(line: string, input = '', until?: RegExp) {
    const { clock, fs, network } = this
    const context = fakeContext({
      clock,
      fs,
      network: async () => network,
      pause: (ms) => new Promise((resolve) => clock.at(clock.monotonic() + ms, resolve)),
      environment: { KAFKA_LOG_DIRS: '/no/such/directory' },
      isErrorTerminal: true,
      isOutputTerminal: true,
      async *input() {
        yield Buffer.from(input)
      },
    })
    let code: unknown
    const exit = (result) => (code = result)
    runCommand(context, line.trim().split(' ')).then(exit, exit)
    const step = async () => {
      // No virtual time passes while the command loads its code.
      await vi.dynamicImportSettled()
      if (until?.test(context.printed.error)) context.signal('SIGINT')
      await this.pass(100)
    }
    await stepUntil(
      () => code !== undefined,
      2000,
      step,
      () => context.printed.error,
    )
    return { code, text: context.printed.error.replaceAll(/\n +/g, ' ') }
  }

  seed(topic: string) {
    createDirectory(this.fs, '/seed')
    writeFile(this.fs, '/seed/seed.yaml', Buffer.from(`topics:\n  events: ${topic}\n`))
    return this.run(`seed /seed ${AT}`)
  }
}

const ROWS: Record<string, (project: Project) => Promise<{ text: string }>> = {
  'a missing topic': (project) => project.run(`topics describe order ${AT}`),
  'a missing group': (project) => project.run(`groups describe billing ${AT}`),
  'a missing transactional ID': (project) => project.run(`transactions describe pay ${AT}`),
  'an unknown topic configuration': (project) =>
    project.run(`topics alter orders --delete-config qqqqqqqqqqqq ${AT}`),
  'a value as an argument': (project) => project.run(`produce orders hello ${AT}`),
  'a record for a missing partition': (project) =>
    project.run(`produce orders --json ${AT}`, '{"partition":2,"value":"a"}\n'),
  'a group that starts at the end': async (project) => {
    await project.run(`produce orders ${AT}`, 'a\n')
    return project.run(`consume orders --group billing --follow ${AT}`, '', /groups reset/)
  },
  'a seed with other records': async (project) => {
    await project.seed('{ records: [{ value: a }] }')
    return project.seed('{ records: [{ value: b }] }')
  },
  'a seed with more partitions': async (project) => {
    await project.seed('{ partitions: 1, records: [{ value: a }] }')
    return project.seed('{ partitions: 2, records: [{ value: a, partition: 1 }] }')
  },
}

sampledTest(4).each(Object.keys(ROWS))('the commands for %s act on that broker', async (name) => {
  const project = await Project.open()
  const { text } = await ROWS[name]!(project)
  const printed = [...text.matchAll(new RegExp(COMMAND, 'g'))]
  expect(printed, text).not.toEqual([])
  for (const [, input, line] of printed) {
    // The user confirms the prompt of a reload.
    const words = line!.replace('samsa ', '').replace('--reload', '--reload --yes')
    const result = await project.run(words, input)
    expect(project.decoyConnections, line).toBe(0)
    expect(result.code, `${line}\n${result.text}`).toBe(0)
  }
})

test('a replication factor that one broker cannot meet is answered with the factor 1', async () => {
  const project = await Project.open()
  const create = (factor) => project.run(`topics create a --replication-factor ${factor} ${AT}`)
  expect((await create(3)).text).toContain('Use a replication factor of 1')
  expect((await create(1)).code).toBe(0)
})
