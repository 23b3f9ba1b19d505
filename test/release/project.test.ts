// A reset keeps the IDs in a project's data that a release wrote (see write-project.ts).
import { cpSync, existsSync, readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { eraseData } from '../../src/cli/start/erase.ts'
import { planStart } from '../../src/cli/start/plan.ts'
import { UsedIds } from '../../src/cli/start/used-ids.ts'
import { fakeContext } from '../cli/fake-context.ts'
import { repository } from '../cli/project/harness.ts'
import { idsOf, recordSchema } from '../cli/project/ids.ts'
import { fullTest } from '../support/full-test.ts'
import { skipWithout } from '../support/platform.ts'
import { copyInto } from './contents.ts'
import { notesOf, recordedPath, releasesWith } from './recorded.ts'

const PROJECT = 'port: 0\nschema-registry-port: 0\nno-console: true\n'
const CHANGES = new Set(['unlink', 'rename', 'rmdir', 'open', 'syncDirectory'])

describe.each(releasesWith('project'))('%s', (commit) => {
  const written = notesOf(commit, 'project')

  test('a reset of the stopped broker keeps the meaning of its IDs', async (context) => {
    skipWithout(context, 'signals')
    const { root, ok, status } = await repository({ 'samsa.yaml': PROJECT })
    cpSync(recordedPath(commit, 'project'), root, { recursive: true })
    await ok('reset --yes')
    await ok('start --detach')
    const { producerId, register, schema, call } = idsOf(await status())
    expect(await producerId()).toBeGreaterThanOrEqual(written.producerId + 1000)
    expect(await call('GET', '/subjects')).toEqual([])
    expect(await schema(written.inContext, ':.eu:')).toBe(recordSchema('Person'))
    expect(await schema(written.gone)).toBeUndefined()
    expect(await register('money', recordSchema('Money', 'string'))).toBe(written.gone + 1)
    const resolved = await call('GET', `/schemas/ids/${written.pay}?format=resolved`)
    expect(resolved.schema).toContain(recordSchema('Money'))
    expect(await register('other', recordSchema('Money'))).toBe(written.money)
  })

  fullTest.for([
    ['into memory', 'samsa-data', ['memory: true']],
    ['to another data-dir', 'samsa-data', ['data-dir: other']],
    ['into memory after a start', 'samsa-data', ['', 'memory: true']],
    ['from a data-dir into memory', 'data', ['data-dir: data\nmemory: true']],
    ['from a data-dir to samsa-data', 'data', ['data-dir: data', '']],
  ] as const)('a move %s keeps the meaning of its IDs', async ([, directory, steps], context) => {
    skipWithout(context, 'signals')
    const { root, write, ok, status } = await repository()
    cpSync(recordedPath(commit, 'project/samsa-data'), `${root}/${directory}`, { recursive: true })
    for (const step of steps) {
      write('samsa.yaml', PROJECT + step)
      await ok('restart')
    }
    const { producerId, register, schema } = idsOf(await status())
    expect(await producerId()).toBeGreaterThanOrEqual(written.producerId + 1000)
    expect(await schema(written.money)).toBe(recordSchema('Money'))
    expect(await register('new', recordSchema('New'))).toBe(written.gone + 1)
  })

  fullTest('commands do not take another broker for the stopped one', async (context) => {
    skipWithout(context, 'signals')
    const { root, run, ok } = await repository()
    cpSync(recordedPath(commit, 'project/samsa-data'), `${root}/samsa-data`, { recursive: true })
    const { port } = JSON.parse(readFileSync(`${root}/samsa-data/.samsa-broker`, 'utf8')).ports
    expect((await run('topics')).error).toContain(`is stopped. It listened at localhost:${port}`)
    await ok('start --detach --port 0 --no-console')
    expect(existsSync(`${root}/samsa-data/.samsa-address`)).toBe(false)
  })

  fullTest('a reset that is killed at any step loses no ID when it is repeated', async () => {
    const outcomes = new Set<string>()
    for (let steps = 0, isDone = false; !isDone; steps++) {
      const context = fakeContext()
      const { fs } = context
      context.addFile('samsa.yaml', PROJECT)
      const plan = await planStart(context, [])
      copyInto(fs, recordedPath(commit, 'project/samsa-data'), plan.directory)
      let allowed = steps
      const dying = new Proxy(fs, {
        get: (_, name) =>
          fs[name] &&
          ((...values) => {
            if (CHANGES.has(String(name)) && allowed-- <= 0) throw new Error('killed')
            return fs[name](...values)
          }),
      })
      isDone = await eraseData({ ...context, fs: dying }, plan).then(
        () => true,
        (error) => (error.message === 'killed' ? false : Promise.reject(error)),
      )
      await eraseData(context, plan)
      const used = new UsedIds(fs, plan.directory)
      outcomes.add(`${used.producers().next}\n${(await used.schemas()).compacted()}`)
    }
    expect([...outcomes]).toEqual([expect.stringMatching(/^1000\n.*Money.*\n.*Pay/s)])
  })
})
