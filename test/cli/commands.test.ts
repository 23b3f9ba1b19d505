import { expect, test } from 'vitest'
import { COMMANDS, runCommand } from '../../src/cli/commands.ts'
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
  expect(context.printed.out).toMatch(/^Run a broker:\n {2}start /m)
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

test('the help of every command and tool fits into 80 columns', async () => {
  const printed = async (...words: string[]): Promise<string> => {
    const context = fakeContext({ program: 'samsa' })
    await runCommand(context, words)
    return context.printed.out + context.printed.error
  }
  const commands = [...(await printed('--help')).matchAll(/^ {2}([a-z]+) /gm)].map(([, one]) => [
    one!,
  ])
  const tools = [...(await printed('kafka')).matchAll(/^ {2}([a-z-]+)$/gm)].map(([, one]) => one!)
  const all = [[], ...commands, ...tools.map((tool) => ['kafka', tool])]
  expect(all.length).toBeGreaterThan(25)
  for (const words of all) {
    const long = (await printed(...words, '--help')).split('\n').filter((line) => line.length > 80)
    expect([words, long]).toEqual([words, []])
  }
})

test('samsa config names the command that asks a broker which is running here', async () => {
  const context = fakeContext()
  context.addFile('/samsa-data/meta.properties', 'version=1\ncluster.id=a\nnode.id=1\n')
  await runCommand(context, ['config'])
  expect(context.printed.error).toBe('')
  await context.fs.lock('/samsa-data')
  await runCommand(context, ['config', '--set', 'num.partitions=2'])
  await runCommand(context, ['config', '--json'])
  expect(context.printed.error).toBe('')
  expect(await runCommand(context, ['config'])).toBe(0)
  expect(context.printed.error).toContain('bin/samsa kafka configs --describe')
})
