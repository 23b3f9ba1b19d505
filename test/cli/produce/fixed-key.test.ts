import { expect, test } from 'vitest'
import { writeFile } from '../../../storage/fs/whole-file.ts'
import { rejection, Terminal } from '../terminal.ts'

test('--key gives every record the key, and leaves its value whole', async () => {
  const terminal = await Terminal.open()
  const { error } = await terminal.run('produce a --key ann', 'ann:1\n2\n')
  expect(error).toBe('2 records sent to a\n')
  await terminal.run('produce a --key bob --format values', '[3]')
  expect((await terminal.run('consume a --from-beginning -k =')).out).toBe(
    'ann=ann:1\nann=2\nbob=3\n',
  )
})

test('--key is encoded with the key schema', async () => {
  const terminal = await Terminal.open()
  writeFile(terminal.fs, '/key.avsc', Buffer.from('"int"'))
  expect((await terminal.run('produce a --key x --key-schema /key.avsc', 'v\n')).code).toBe(2)
  await terminal.run('produce a --key 1 --key-schema /key.avsc', 'v\n')
  expect((await terminal.run('consume a --from-beginning -k =')).out).toBe('\u0002=v\n')
})

test.each(['-k :', '--json', '--format table --key-field id', '--format kcat', '--generate 1'])(
  '--key is rejected beside %s',
  async (other) => {
    const { code, error } = await rejection(`produce a --key ann ${other}`)
    expect([code, error]).toEqual([2, expect.stringContaining('Cannot use --key with')])
  },
)

test('-k rejects a separator that starts like a key, and --key-separator takes it', async () => {
  const terminal = await Terminal.open()
  const exitCode = async (option: string, separator: string) =>
    (await terminal.run(`produce a ${option} '${separator}'`, `a${separator}\tb\n`)).code
  for (const separator of ['alice', '7', 'ä', 'user-1']) {
    expect(await exitCode('-k', separator)).toBe(2)
    expect(await exitCode('--key-separator', separator)).toBe(0)
  }
  for (const separator of [':', '=>', ' ', 'tab', '\\t', '__SEP__', '<TAB>'])
    expect(await exitCode('-k', separator)).toBe(0)
})
