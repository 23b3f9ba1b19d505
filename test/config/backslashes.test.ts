import { expect, test } from 'vitest'
import { standInCommand } from '../../src/cli/kafka-home/zookeeper.ts'
import { loadConfig } from '../../src/config/load.ts'
import { fakeContext } from '../cli/fake-context.ts'

const load = (text: string) => loadConfig({ file: { name: 'file', text } })

test.each([
  ['C:\\kafka\\logs', 'C:kafkalogs', 'C:/kafka/logs'],
  ['C:\\users\\tom', 'C:users\tom', 'C:/users/tom'],
  ['C:\\\\logs\\', 'C:\\logsnum.partitions=2', 'C:/logs/'],
  ['\\\\server\\share', '\\servershare', '//server/share'],
  ['C\\:\\my\\ logs', 'C:my logs', 'C:/my logs'],
])('keeps the value of log.dirs=%s, and prints a line that works', (written, read, meant) => {
  const { warnings, logDirectories } = load(`log.dirs=${written}\r\nnum.partitions=2\r\n`)
  expect(logDirectories).toEqual([read])
  const [, line] = /forward slashes: (.*)/.exec(warnings.join())!
  expect(load(line!)).toMatchObject({ warnings: [], logDirectories: [meant] })
})

test.each(['C\\:\\\\kafka\\\\logs', '/a,\\\n  /b', '\\\n  /a', '/my\\ logs', '/j\\u00f6rg'])(
  'accepts the escapes of %j',
  (value) => {
    expect(load(`log.dirs=${value}`).warnings).toEqual([])
  },
)

test('warns about the path of the JAAS file', () => {
  expect(load('samsa.jaas.file=C:\\jaas.conf').warnings.join()).toContain('C:/jaas.conf')
})

test("warns about ZooKeeper's dataDir", () => {
  const context = fakeContext()
  context.addFile('/file', 'dataDir=C:\\tmp\\zookeeper\\\r\nclientPort=2182\r\n')
  standInCommand(context, ['/file'])
  expect(context.printed.out).toMatch(/next\s+line.*dataDir=C:\/tmp\/zookeeper\//s)
})
