// Generated histories of edits, starts, kills and resets, with real processes. Each start ends with
// the declared state, the warning that names `samsa reset`, or a refusal. Only a reset removes records.
import { expect, test, vi } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { skipWithout } from '../../support/platform.ts'
import { sampleSize } from '../../support/sample.ts'
import { seedsOf } from '../../support/seeds.ts'
import { FREE_PORTS, repository } from './harness.ts'

const STEPS = sampleSize(14, 3)
const EDITS = ['edit the file', 'edit the seed', 'edit the seed', 'edit the schema']
const ACTIONS = [
  'start --detach',
  'start --detach',
  'restart',
  'seed',
  'reset --yes',
  'produce',
  'produce',
  'kill',
  'stop',
]

type Repository = Awaited<ReturnType<typeof repository>>

function writeFiles({ write }: Repository, { limit, partitions, records, type, isBroken }) {
  write('samsa.yaml', `${FREE_PORTS}set: {message.max.bytes: ${isBroken ? 'many' : limit}}`)
  const t = { partitions, records: records.map((value) => ({ key: value, value })) }
  write('seed/seed.yaml', JSON.stringify({ topics: { t }, schemas: { s: 's.avsc' } }))
  write('seed/s.avsc', JSON.stringify({ type }))
}

async function expectDeclaredState(project: Repository, declared, stored: string[], line: string) {
  expect(await project.ok('topics describe t')).toContain(`${declared.partitions} partition`)
  expect(stored.filter((value) => !value.startsWith('own'))).toEqual(declared.records)
  expect(await project.ok('schemas show s')).toContain(`"${declared.type}"`)
  if (line !== 'seed')
    expect(await project.ok('config')).toContain(`\nmessage.max.bytes=${declared.limit} `)
}

test.for(seedsOf(1, 4, 1))('history %d', async (seed, context) => {
  skipWithout(context, 'signals')
  const random = seededRandom(seed)
  const pick = <Item>(items: Item[]): Item => items[random.bytes(1)[0] % items.length]
  const project = await repository()
  const declared = { limit: 10_000, partitions: 2, records: ['a'], type: 'int', isBroken: false }
  writeFiles(project, declared)
  let kept: string[] = []
  for (let step = 0; step < STEPS; step++) {
    const edit = pick([...EDITS, '', ''])
    if (edit === 'edit the file')
      Object.assign(declared, {
        limit: pick([10_000, 20_000]),
        isBroken: pick([true, false, false]),
      })
    if (edit === 'edit the seed')
      Object.assign(declared, {
        partitions: pick([1, 2, 3]),
        records: pick([[], [], ['a'], ['a', 'b']]),
      })
    if (edit === 'edit the schema') declared.type = pick(['int', 'long', 'long', 'string'])
    writeFiles(project, declared)
    const line = step === 0 ? 'start --detach' : pick(ACTIONS)
    const before = await project.status()
    const isRunning = before.state === 'running'
    if (line === 'stop') await project.ok(line)
    else if (line === 'kill' && isRunning) {
      process.kill(before.pid, 'SIGKILL')
      await vi.waitFor(async () => expect((await project.status()).state).toBe('stopped'), {
        timeout: 100_000,
      })
    } else if (line === 'produce' && isRunning) {
      await project.ok('produce t', { input: `own${step}` })
      kept.push(`own${step}`)
    }
    if (['stop', 'kill', 'produce'].includes(line)) continue
    const { code, out, error } = await project.run(line)
    const story = `step ${step}: samsa ${line} with ${JSON.stringify(declared)}\n${out}${error}`
    if (code !== 0) {
      expect(error, story).toMatch(
        /samsa.yaml:5|with other options|not BACKWARD compatible|is not running/,
      )
      expect((await project.status()).pid, story).toBe(before.pid)
      if (!isRunning) continue
    } else if (line === 'reset --yes') kept = []
    if (line === 'reset --yes' && !isRunning) continue
    const stored = await project.values('t')
    expect(stored, story).toEqual(expect.arrayContaining(kept))
    kept = stored
    const warnings = (out + error).match(/run: \S*samsa(\.cjs)? reset/g) ?? []
    expect(warnings.length, story).toBeLessThanOrEqual(line === 'reset --yes' ? 0 : 1)
    if (code === 0 && warnings.length === 0)
      await expectDeclaredState(project, declared, stored, line)
  }
})
