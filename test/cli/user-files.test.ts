// Runs every command that generates files in a folder where a user has files of the same names.
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import { writeApacheFiles } from '../../src/cli/cluster/hand-over/apache-folder.ts'
import { settingsForApache } from '../../src/cli/cluster/hand-over/goals.ts'
import {
  machinesIn,
  moveOf,
  newNodesOn,
  writeMove,
} from '../../src/cli/cluster/hand-over/move-plan.ts'
import { planFor } from '../../src/cli/cluster/plan.ts'
import { readOverride, writeOverride } from '../../src/cli/compose/override-file.ts'
import { nodeFileSystem } from '../../storage/fs/node-fs.ts'
import { load, startTarget } from '../addons/seed/harness.ts'
import { clusterPort, startCommand } from '../security/running-command.ts'
import { fullTest } from '../support/full-test.ts'
import { sampleAt } from '../support/sample-at.ts'
import { samsaProcess, scratchDirectory } from '../support/samsa-process.ts'
import { type FakeContext, fakeContext } from './fake-context.ts'

/** Resolves with the command's messages, and rejects if the command fails. */
type Run = (cwd: string, folder: string) => Promise<string>

function command(line: string): Run {
  return async (cwd, folder) => {
    const words = line
      .split(' ')
      .map((word) => ({ DIR: folder, NODE: process.execPath })[word] ?? word)
    const { exitCode, error } = await samsaProcess(words, { cwd })
    if (exitCode !== 0) throw new Error(error)
    return error
  }
}

function server(...words: string[]): Run {
  let port: number | undefined
  return async (cwd, folder) => {
    port ??= words[0] === 'cluster' ? await clusterPort() : 0
    const all = [...words, '--no-console', `--port=${port}`, '--data-dir', folder]
    const { stop, printed } = await startCommand(all, { cwd, ready: /ready after/ })
    await stop()
    return printed()
  }
}

/** Runs only the step that writes, for a command that needs Java, Docker or other machines. */
function step(write: (place: FakeContext & { directory: string }) => unknown): Run {
  return async (cwd, folder) => {
    const context = fakeContext({ fs: nodeFileSystem() })
    write({ ...context, directory: `${cwd}/${folder}` })
    return context.printed.error
  }
}

const PLAN = planFor(undefined, { voters: 1, port: undefined, set: [] }, seededRandom(1))

function move() {
  const { fs, addFile } = fakeContext()
  addFile(
    '/c/node1/meta.properties',
    `version=1\ncluster.id=x\nnode.id=1\ndirectory.id=-1${'A'.repeat(20)}\n`,
  )
  const survey = { levels: new Map(), voters: [1], partitions: [], hidden: [] }
  const newNodes = newNodesOn(PLAN, machinesIn('a.example'))
  return moveOf({ fs, directory: '/c' }, PLAN, survey, {
    newNodes,
    program: 'samsa',
    clientFile: undefined,
  })
}

/** `only` leaves out the files that hold data. */
const COMMANDS: Record<string, { run: Run; refusal?: RegExp; only?: RegExp }> = {
  'learn --site': { run: command('learn --site DIR') },
  'run --trace': { run: command('run --trace DIR -- NODE --version') },
  'start --secure': { run: server('start', '--secure', '--memory') },
  'cluster start': { run: server('cluster', 'start', '--nodes=1'), only: /node1\.properties$/ },
  'cluster hand-over --plan': { run: step((place) => writeMove(place, move())) },
  'cluster hand-over --to': {
    run: step((place) => {
      const apache = { folder: '/kafka', release: '4.4.0', java: 'java', options: [] }
      writeApacheFiles(place, 1, apache, settingsForApache(place, PLAN, 1))
    }),
  },
  'kafka-home': { run: command('kafka-home DIR'), refusal: /already exists/ },
  'example copy': { run: command('example copy activity DIR'), refusal: /already exists/ },
  'exercise start': {
    run: command('exercise start ordered-events --language python --dir DIR'),
    refusal: /already exists/,
  },
  export: {
    async run(cwd, folder) {
      const { started, apply } = await startTarget()
      await apply(await load({ 'seed.yaml': 'topics: {t: {records: [{value: v}]}}' }))
      return command(`export DIR -b 127.0.0.1:${started.port}`)(cwd, folder)
    },
    refusal: /new or empty folder/,
  },
  compose: {
    run: step((place) => {
      const file = `${place.directory}/compose.override.yaml`
      readOverride(place, file)
      writeOverride(place, file, {})
    }),
    refusal: /not written by Samsa/,
  },
}

/** Working directories, and how they spell the folder `out`. */
const SPELLINGS = [
  ['.', 'out'],
  ['.', `out${path.sep}`],
  ['out', '.'],
  ['out/.below', '..'],
] as const

function project(): string {
  const root = scratchDirectory()
  mkdirSync(`${root}/out/.below`, { recursive: true })
  return root
}

function filesIn(root: string): string[] {
  const names = readdirSync(root, { recursive: true, encoding: 'utf8' })
  return names.filter((name) => statSync(path.join(root, name)).isFile())
}

test.each(sampleAt([4, 6], Object.keys(COMMANDS)))("%s destroys no user's file", async (name) => {
  const { run, refusal, only = /./ } = COMMANDS[name]!
  const sample = project()
  await run(sample, 'out')
  const names = filesIn(sample).filter((file) => only.test(file))
  expect(names).not.toEqual([])
  const owned = [...names, `${names[0]}.bak`]
  for (const [from, folder] of sampleAt([2], SPELLINGS)) {
    const root = project()
    for (const file of owned) {
      mkdirSync(path.dirname(path.join(root, file)), { recursive: true })
      writeFileSync(path.join(root, file), `my ${file}`)
    }
    const first = run(path.join(root, from), folder)
    await (refusal ? expect(first).rejects.toThrow(refusal) : first)
    const contents = filesIn(root).map((file) => readFileSync(path.join(root, file), 'utf8'))
    expect(owned.filter((file) => !contents.includes(`my ${file}`))).toEqual([])
    if (refusal) continue
    expect(await first).toMatch(/Moved\s/)
    expect(names.filter((file) => !existsSync(path.join(root, file)))).toEqual([])
    expect(await run(root, 'out')).not.toMatch(/Moved|Rewriting|Replaced|Warning/)
  }
})

fullTest('learn --site keeps a page that has replaced that of an earlier export', async () => {
  const root = project()
  await command('learn --site DIR')(root, 'out')
  writeFileSync(`${root}/out/index.html`, 'mine')
  await command('learn --site DIR')(`${root}/out`, '')
  expect(filesIn(`${root}/out`).filter((name) => name.endsWith('.bak'))).toEqual(['index.html.bak'])
})

fullTest('learn --site replaces its own page after the title has been changed', async () => {
  const root = project()
  await command('learn --site DIR')(root, 'out')
  const page = `${root}/out/index.html`
  writeFileSync(page, readFileSync(page, 'utf8').replace('Samsa lab', 'Kafka course'))
  await command('learn --site DIR')(`${root}/out`, '')
  expect(filesIn(`${root}/out`).filter((name) => name.endsWith('.bak'))).toEqual([])
})
