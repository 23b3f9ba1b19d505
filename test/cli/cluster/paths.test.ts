import { beforeEach, describe, expect, test } from 'vitest'
import { seededRandom } from '../../../base/random.ts'
import { platformFindings } from '../../../src/cli/cluster/hand-over/findings.ts'
import {
  configOf,
  planFor,
  readPlan,
  settingsFile,
  writePlan,
} from '../../../src/cli/cluster/plan.ts'
import { createDirectory } from '../../../storage/fs/durable-directory.ts'
import { FsError } from '../../../storage/fs/fs-error.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { skipWithout } from '../../support/platform.ts'
import { fakeContext } from '../fake-context.ts'

/** A cluster whose first node has data in each of `formatted`. `logDirs` replaces the value in that
 * node's properties file. */
function cluster(directory: string, voters: number, formatted: string[], logDirs?: string) {
  const { fs } = fakeContext()
  const plan = planFor(undefined, { voters, port: undefined, set: [] }, seededRandom(1))
  writePlan(fs, directory, plan)
  if (logDirs !== undefined) {
    edit(fs, directory, (text) => text.replace(/^log\.dirs=.*/m, `log.dirs=${logDirs}`))
  }
  for (const each of formatted) {
    createDirectory(fs, each)
    const identity = `version=1\nnode.id=1\ncluster.id=${plan.clusterId}\n`
    writeFile(fs, `${each}/meta.properties`, Buffer.from(identity))
  }
  return fs
}

function edit(fs: FileSystem, directory: string, change: (text: string) => string): void {
  const file = settingsFile(directory, 1)
  writeFile(fs, file, Buffer.from(change(readFile(fs, file)!.toString())))
}

function logDirectoriesOf(fs: FileSystem, directory: string): readonly string[] {
  return configOf(readPlan(fs, directory)!, directory, 1).logDirectories
}

// The paths below mean something else on Windows, where no earlier release could start a cluster.
describe('a cluster of an earlier release', () => {
  beforeEach((context) => skipWithout(context, 'POSIX paths'))

  test.each([
    ['/Doe, John/p', 1, ['/Doe'], ['/Doe', 'John/p/node1']],
    ['/a\\b', 3, ['/ab/node1'], ['/ab/node1']],
    ['/a\\b', 3, ['/ab/node1', '/a\\b/node1'], ['/ab/node1']],
    ['/Doe, John/p', 3, ['/Doe'], ['/Doe, John/p/node1']],
    ['/Doe, John/p', 1, ['/elsewhere'], ['/Doe, John/p/node1']],
    ['/plain', 3, ['/plain/node1'], ['/plain/node1']],
  ])('in %s, with %i voters and data in %j, uses %j', (directory, voters, formatted, expected) => {
    const fs = cluster(directory, voters, formatted, `${directory}/node1`)
    expect(logDirectoriesOf(fs, directory)).toEqual(expected)
    const isElsewhere = expected[0]!.startsWith(directory) ? undefined : true
    expect(readPlan(fs, directory)!.hasUnescapedPaths).toBe(isElsewhere)
  })

  test('keeps its data if other lines of its properties file differ', () => {
    const fs = cluster('/a\\b', 3, ['/ab/node1'], '/a\\b/node1')
    edit(fs, '/a\\b', (text) => `${text}num.partitions=3\n`)
    expect(logDirectoriesOf(fs, '/a\\b')).toEqual(['/ab/node1'])
  })

  test('keeps its data if its properties file was deleted', () => {
    const fs = cluster('/a\\b', 3, ['/ab/node1'])
    fs.unlink(settingsFile('/a\\b', 1))
    expect(logDirectoriesOf(fs, '/a\\b')).toEqual(['/ab/node1'])
  })

  test('keeps its data if its plan is written before its next start', () => {
    const fs = cluster('/a\\b', 3, ['/ab/node1', '/a\\b/node1'], '/a\\b/node1')
    writePlan(fs, '/a\\b', readPlan(fs, '/a\\b')!)
    expect(logDirectoriesOf(fs, '/a\\b')).toEqual(['/ab/node1'])
  })
})

describe('a cluster in a path that needs escaping', () => {
  beforeEach((context) => skipWithout(context, 'POSIX paths'))

  test('does not use the data of the cluster that it was copied from', () => {
    const fs = cluster('/a\\b', 3, ['/ab/node1', '/a\\b/node1'], '/ab/node1')
    expect(logDirectoriesOf(fs, '/a\\b')).toEqual(['/a\\b/node1'])
  })

  test('uses its own directory if no data is stored at the unescaped path', () => {
    expect(logDirectoriesOf(cluster('/a\\users', 3, []), '/a\\users')).toEqual(['/a\\users/node1'])
  })

  test("starts if the path before the comma is another user's directory", () => {
    const fs = cluster('/Doe, John/p', 1, ['/Doe'])
    const restricted: FileSystem = {
      ...fs,
      open: (path, mode) => {
        if (path.startsWith('/Doe/')) throw new FsError('EACCES', 'open', path)
        return fs.open(path, mode)
      },
    }
    expect(logDirectoriesOf(restricted, '/Doe, John/p')).toEqual(['/Doe, John/p/node1'])
  })
})

test('a hand-over in place is rejected on Windows and for a path with a comma', () => {
  const obstacle = (text: string) => [{ kind: 'obstacle', text: expect.stringContaining(text) }]
  expect(platformFindings('win32', 'C:\\c\\node1')).toEqual(
    obstacle('On Windows, the cluster cannot be handed over'),
  )
  expect(platformFindings('linux', 'file:/Doe%2C John/node1')).toEqual(obstacle('/Doe, John/node1'))
  expect(platformFindings('darwin', '/a,/b')).toEqual([])
})
