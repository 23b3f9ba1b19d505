// A project with an unchanged seed reads its records only to write them.
import fs from 'node:fs'
import path from 'node:path'
import { beforeEach, expect, test } from 'vitest'
import { fullTest } from '../../support/full-test.ts'
import { skipWithout } from '../../support/platform.ts'
import { FREE_PORTS, repository } from './harness.ts'

beforeEach((context) => skipWithout(context, 'signals'))

/** Each reading of this record logs a warning, because its timestamp seems to be in seconds. */
const record = (value: string) => `{"value":"${value}","timestamp":1700000000}\n`
const FILES = {
  'samsa.yaml': FREE_PORTS,
  'seed/seed.yaml': 'topics: {t: {records: t.jsonl}}\ngroups: {g: {offsets: {t: latest}}}',
  'seed/t.jsonl': record('secret'),
}

async function project(files = FILES) {
  const repo = await repository(files)
  const log = path.join(repo.root, 'samsa-data/samsa.log')
  const logged = () => (fs.existsSync(log) ? fs.readFileSync(log, 'utf8') : '')
  /** Returns whether the broker has read the record file for this command. */
  const reads = async (command: string) => {
    fs.writeFileSync(log, '')
    await repo.ok(command)
    return logged().includes('t.jsonl:1')
  }
  await repo.ok('start --detach')
  expect(logged()).toContain('t.jsonl:1')
  return { ...repo, reads }
}

test('the records are read again only if they are written, and no cache has them', async () => {
  const { root, ok, reads, values } = await project()
  expect(await reads('start --detach')).toBe(false)
  await ok('groups delete g')
  expect(await reads('restart')).toBe(false)
  expect(await ok('groups describe g')).toMatch(/^t +0 +1 /m)
  await ok('topics delete t')
  expect(await reads('start --detach')).toBe(true)
  expect(await values('t')).toEqual(['secret'])
  expect(await reads('restart')).toBe(false)
  expect(await reads('reset --yes')).toBe(true)
  expect(await values('t')).toEqual(['secret'])
  expect(fs.readFileSync(path.join(root, 'samsa-data/.samsa-seed'), 'utf8')).not.toContain('secret')
})

fullTest(
  'an edit that keeps the size and time of a file is checked before anything stops',
  async () => {
    const { root, write, run, status, values } = await project()
    const { pid } = await status()
    const file = path.join(root, 'seed/t.jsonl')
    const { atime, mtime } = fs.statSync(file)
    write('seed/t.jsonl', record('secret').replace('}', ','))
    fs.utimesSync(file, atime, mtime)
    for (const command of ['restart', 'reset --yes', 'start --detach'])
      expect((await run(command)).error).toContain('t.jsonl:1')
    expect(await status()).toMatchObject({ pid })
    write('seed/t.jsonl', record('public'))
    for (const command of ['start --detach', 'start --detach', 'restart']) {
      const { out, error } = await run(command)
      expect(out + error).toMatch(/record\s+files\s+or\s+their\s+options/)
    }
    expect(await values('t')).toEqual(['secret'])
  },
)

fullTest(
  'a broker setting that the records violate is checked, and a damaged cache is ignored',
  async () => {
    const { write, run, reads } = await project()
    write('samsa.yaml', `${FREE_PORTS}set: {log.cleanup.policy: compact}`)
    expect((await run('reset --yes')).error).toMatch(/has\s+no\s+key/)
    write('samsa.yaml', FREE_PORTS)
    write('samsa-data/.samsa-seed', '{"vers')
    expect([await reads('restart'), await reads('restart')]).toEqual([true, false])
  },
)
