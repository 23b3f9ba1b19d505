// Erasing a log directory removes the broker's files alone, and can be interrupted at any step.
import { expect, test } from 'vitest'
import { rejectUnknownFiles } from '../../../src/broker/controller/format.ts'
import { eraseLogDirectory } from '../../../storage/directory/erase.ts'
import { fakeContext } from '../../cli/fake-context.ts'

const SEGMENT = '0'.repeat(20)
const OWN = [
  'meta.properties',
  'bootstrap.checkpoint',
  'replication-offset-checkpoint.tmp',
  'samsa.seeded',
  `orders-0/${SEGMENT}.log`,
  `orders-0/${SEGMENT}.timeindex.deleted`,
  `orders-1/partition.metadata`,
  `old-0.${'a'.repeat(32)}-delete/${SEGMENT}.log`,
  `__cluster_metadata-0/${SEGMENT}-0000000001.checkpoint`,
  '__cluster_metadata-0/quorum-state',
]
const OTHERS = ['notes.txt', 'orders-1/notes.log', `backup/${SEGMENT}.log`, 'samsa.log']

function directoryWith(names: string[]) {
  const context = fakeContext()
  for (const name of names) context.addFile(`/data/${name}`, 'text')
  return { fs: context.fs, left: () => names.filter((name) => context.fs.stat(`/data/${name}`)) }
}

test('leaves a directory alone that no broker has formatted', () => {
  const { fs, left } = directoryWith(OWN.slice(1))
  eraseLogDirectory(fs, '/data')
  expect(left()).toEqual(OWN.slice(1))
})

test('after an interruption, the directory is whole or rejected, and a second run completes it', () => {
  for (let steps = 0, isDone = false; !isDone; steps++) {
    const { fs, left } = directoryWith([...OWN, ...OTHERS])
    let allowed = steps
    const failing = new Proxy(fs, {
      get:
        (_, name) =>
        (...values) => {
          if (['unlink', 'rename', 'rmdir', 'open'].includes(String(name)) && allowed-- <= 0)
            throw new Error('killed')
          return fs[name](...values)
        },
    })
    try {
      eraseLogDirectory(Object.create(failing, { realPath: { value: undefined } }), '/data')
      isDone = true
    } catch (error) {
      if (error.message !== 'killed') throw error
      if (steps === 0) expect(left()).toEqual([...OWN, ...OTHERS])
      else expect(() => rejectUnknownFiles(fs, '/data')).toThrow("Run 'samsa reset' again")
    }
    eraseLogDirectory(fs, '/data')
    expect(left()).toEqual(OTHERS)
    expect(() => rejectUnknownFiles(fs, '/data')).not.toThrow()
  }
})
