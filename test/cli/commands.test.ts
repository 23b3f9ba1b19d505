import { expect, test } from 'vitest'
import { COMMANDS, runCommand } from '../../src/cli/commands.ts'
import { systemClock } from '../../base/clock.ts'
import { quoteForShell } from '../../base/shell-words.ts'
import { memoryNetwork } from '../../src/net/memory-network.ts'
import { fakeContext } from './fake-context.ts'

test('lists the commands when run without arguments', async () => {
  const context = fakeContext()
  expect(await runCommand(context, [])).toBe(0)
  expect(context.printed.out).toMatch(/Usage: samsa COMMAND/)
  expect(context.printed.out).toMatch(/not affiliated with the Apache Software Foundation/)
})

test('the overview lists every command once, under the heading of its task', async () => {
  const context = fakeContext()
  await runCommand(context, ['--help'])
  const listed = [...context.printed.out.matchAll(/^ {2}([a-z-]+) /gm)].map(([, name]) => name!)
  expect(listed.toSorted()).toEqual(COMMANDS.map(({ name }) => name).toSorted())
  expect(context.printed.out).toMatch(/^Run a broker:\n {2}init /m)
  expect(context.printed.out).toMatch(/^Work with topics, records and groups:\n {2}topics /m)
})

test('an unknown command exits with code 2 and suggests the closest name', async () => {
  const context = fakeContext()
  expect(await runCommand(context, ['confg'])).toBe(2)
  expect(context.printed).toEqual({
    out: '',
    error: "samsa: Unknown command 'confg'. Did you mean config?\n",
  })
})

test.each([
  ['config', '--help'],
  ['help', 'config'],
])('samsa %s %s prints the help of the command', async (...words) => {
  const context = fakeContext()
  expect(await runCommand(context, words)).toBe(0)
  expect(context.printed.out).toMatch(/Usage: samsa config/)
})

test('samsa config prints values with their sources', async () => {
  const context = fakeContext({ environment: { KAFKA_NUM_PARTITIONS: '3' } })
  context.addFile('/etc/server.properties', 'log.roll.hours=1\nnum.io.threads=2\n')
  expect(await runCommand(context, ['config', '/etc/server.properties'])).toBe(0)
  expect(context.printed.out).toMatch(/^log\.roll\.hours=1 {2}# file$/m)
  expect(context.printed.out).toMatch(/^num\.partitions=3 {2}# environment$/m)
  expect(context.printed.out).toMatch(/^fetch\.max\.bytes=57671680$/m)
  expect(context.printed.out).not.toMatch(/num\.io\.threads/)
})

test('samsa config --unused prints the keys that are accepted but ignored', async () => {
  const context = fakeContext()
  await runCommand(context, ['config', '--unused', '--set', 'num.io.threads=2'])
  expect(context.printed.out).toMatch(/^num\.io\.threads=2 {2}# command line$/m)
  expect(context.printed.out).not.toMatch(/^log\.roll\.hours/m)
})

test('samsa config --json hides secrets', async () => {
  const context = fakeContext()
  await runCommand(context, ['config', '--json', '--set', 'ssl.key.password=hush'])
  expect(context.printed.out).not.toMatch(/hush/)
  const rows = JSON.parse(context.printed.out) as { name: string; value: string | null }[]
  expect(rows.find((row) => row.name === 'ssl.key.password')).toMatchObject({ value: '(hidden)' })
})

test('messages and examples use the command with which Samsa was started', async () => {
  const context = fakeContext({ program: 'npx samsa' })
  await runCommand(context, ['config', '--set', 'completely.unheard.of=1'])
  expect(context.printed.error).toContain("Run 'npx samsa config' to list the valid keys")
  await runCommand(context, ['topics', '--help'])
  expect(context.printed.out).toContain('\n  npx samsa topics describe orders\n')
})

test('reports a file in an unknown encoding and says how to save it', async () => {
  const context = fakeContext()
  context.addFile('/server.properties', 'node.id=3\0')
  expect(await runCommand(context, ['config', '/server.properties'])).toBe(2)
  expect(context.printed.error).toBe(
    'samsa: Cannot read /server.properties: its encoding is not UTF-8, Latin-1, or UTF-16 with a byte order mark. Save it as UTF-8.\n',
  )
})

test('reports a missing file and exits with code 2', async () => {
  const context = fakeContext()
  expect(await runCommand(context, ['config', '/nowhere'])).toBe(2)
  expect(context.printed.error).toBe('samsa: Cannot read /nowhere: no such file.\n')
})

test('the help of every command and tool fits into 80 columns and two screens', async () => {
  const printed = async (...words: string[]): Promise<string> => {
    const context = fakeContext({ program: 'samsa' })
    await runCommand(context, words)
    return context.printed.out + context.printed.error
  }
  const commands = [...(await printed('--help')).matchAll(/^ {2}([a-z-]+) /gm)].map(([, one]) => [
    one!,
  ])
  const tools = [...(await printed('kafka')).matchAll(/^ {2}([a-z-]+)$/gm)].map(([, one]) => one!)
  const all = [[], ...commands, ...tools.map((tool) => ['kafka', tool])]
  expect(all.length).toBeGreaterThan(25)
  for (const words of all) {
    const lines = (await printed(...words, '--help')).trimEnd().split('\n')
    expect([words, lines.filter((line) => line.length > 80)]).toEqual([words, []])
    const maxLines = ['', 'run', 'produce'].includes(words.join()) ? 70 : 55
    expect(lines.length, `samsa ${words.join(' ')} --help`).toBeLessThanOrEqual(maxLines)
  }
})

test('an option that replaces a shared description does not inherit its brief form', async () => {
  const docs = new Map<string, string>()
  for (const { declaration } of COMMANDS) {
    for (const [name, { brief, doc }] of Object.entries((await declaration?.())?.options ?? {})) {
      if (brief === undefined) continue
      const first = docs.getOrInsert(`${name} ${brief}`, doc)
      expect(doc.startsWith(first), `--${name}: ${doc}`).toBe(true)
    }
  }
})

test('samsa config says that it could not ask a broker which is running here', async () => {
  const context = fakeContext()
  context.addFile('/samsa-data/meta.properties', 'version=1\ncluster.id=a\nnode.id=1\n')
  await runCommand(context, ['config'])
  expect(context.printed.out).toContain('\n# These are the values of the next start.\n')
  await context.fs.lock('/samsa-data')
  const clock = systemClock()
  const beside = fakeContext({ fs: context.fs, clock, network: async () => memoryNetwork(clock) })
  expect(await runCommand(beside, ['config'])).toBe(0)
  expect(beside.printed.out).toMatch(/next start. To ask the broker .* 'samsa kafka configs'/)
})

test.each([
  'start --data-dir=~/kafka',
  'start --set log.dirs=~/kafka',
  'cluster start -d ~/kafka',
  'stop -d ~/kafka',
])('samsa %s rejects the ~', async (line) => {
  const context = fakeContext()
  expect(await runCommand(context, line.split(' '))).toBe(2)
  expect(context.printed.error).toContain('the ~ was not replaced')
})

test('a folder named ~ that exists is used, and quoted in printed commands', async () => {
  const context = fakeContext()
  context.addFile('~/kafka/samsa.log', 'line\n')
  expect(await runCommand(context, ['logs', '--data-dir=~/kafka'])).toBe(0)
  expect(quoteForShell('linux', '~/kafka')).toBe("'~/kafka'")
})
