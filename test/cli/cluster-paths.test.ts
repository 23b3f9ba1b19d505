import { expect, test } from 'vitest'
import { seededRandom } from '../../base/random.ts'
import { platformFindings } from '../../src/cli/cluster/hand-over/findings.ts'
import { configOf, planFor, settingsFile, writePlan } from '../../src/cli/cluster/plan.ts'
import { withUnescapedPaths } from '../../src/cli/cluster/unescaped-paths.ts'
import { makeDirectory } from '../../storage/fs/durable-directory.ts'
import { readFile, writeFile } from '../../storage/fs/whole-file.ts'
import { fakeContext } from './fake-context.ts'

// The paths below mean something else on Windows, where no earlier release could start a cluster.
test.skipIf(process.platform === 'win32').each([
  ['/Doe, John/p', 1, '/Doe', ['/Doe', 'John/p/node1']],
  ['/a\\b', 3, '/ab/node1', ['/ab/node1']],
  ['/Doe, John/p', 3, '/Doe', ['/Doe, John/p/node1']],
  ['/Doe, John/p', 1, '/elsewhere', ['/Doe, John/p/node1']],
  ['/plain', 3, '/plain/node1', ['/plain/node1']],
])(
  'a cluster of an earlier release in %s, with %i voters and data in %s, uses %j',
  (directory, voters, formatted, expected) => {
    const { fs } = fakeContext()
    const plan = planFor(undefined, { voters, port: undefined, set: [] }, seededRandom(1))
    writePlan(fs, directory, plan)
    const file = settingsFile(directory, 1)
    const text = readFile(fs, file)!.toString()
    writeFile(fs, file, Buffer.from(text.replace(/^log\.dirs=.*/m, `log.dirs=${directory}/node1`)))
    makeDirectory(fs, formatted)
    const identity = `version=1\nnode.id=1\ncluster.id=${plan.clusterId}\n`
    writeFile(fs, `${formatted}/meta.properties`, Buffer.from(identity))

    const continued = withUnescapedPaths(fs, directory, plan)
    expect(configOf(continued, directory, 1).logDirectories).toEqual(expected)
    expect(continued.hasUnescapedPaths).toBe(expected[0]!.startsWith(directory) ? undefined : true)
  },
)

test('a hand-over in place is rejected on Windows and for a path with a comma', () => {
  const obstacle = (text: string) => [{ kind: 'obstacle', text: expect.stringContaining(text) }]
  expect(platformFindings('win32', 'C:\\c\\node1')).toEqual(obstacle('not supported on Windows'))
  expect(platformFindings('linux', 'file:/Doe%2C John/node1')).toEqual(obstacle('/Doe, John/node1'))
  expect(platformFindings('darwin', '/a,/b')).toEqual([])
})
