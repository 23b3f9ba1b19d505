// Follows the advice that a copy or an export prints.
import { expect, test } from 'vitest'
import { runCommand } from '../../../src/cli/commands.ts'
import { systemClock } from '../../../base/clock.ts'
import { tcpNetwork } from '../../../src/net/tcp-network.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { fakeContext } from '../../cli/fake-context.ts'
import { startCluster } from './copy-harness.ts'

const pay = (...more: object[]) => ({
  schema: JSON.stringify({
    type: 'record',
    name: 'Pay',
    fields: [{ name: 'cents', type: 'int' }, ...more],
  }),
})
const TIP = { name: 'tip', type: 'int', default: 0 }
const LINE = JSON.stringify({ value: '\0\0\0\0\x01\x0e' })

test('the commands in the error for a missing schema make the copy work', async () => {
  const [source, target] = [await startCluster(), await startCluster()]
  await source.register('orders-value', pay())
  await source.register('orders-value', pay(TIP))
  await source.samsa('produce orders --json', LINE)
  const dump = await source.samsa(
    `consume orders --from-beginning --json --raw --schema-registry ${source.url}`,
  )
  const copy = () => target.samsa(`produce copy --json --schema-registry ${target.url}`, dump.out)
  const commands = [...(await copy()).error.matchAll(/^ +\S*samsa (schemas .*)$/gm)].map(
    (match) => match[1]!,
  )
  expect(commands).toHaveLength(3)
  const { fs, addFile } = fakeContext()
  for (const command of commands) {
    const [line, file] = command
      .replace('SOURCE', source.url)
      .replace('TARGET', target.url)
      .replace(' N ', ' 1 ')
      .split(' > ')
    const context = fakeContext({ fs, network: async () => tcpNetwork(), clock: systemClock() })
    expect(await runCommand(context, line!.split(' ')), context.printed.error).toBe(0)
    if (file) addFile(file, context.printed.out)
  }
  expect((await copy()).code).toBe(0)
  expect(await target.request('/subjects')).toEqual(['copy-value'])
})

test('an export advises a broker with its own data directory and ports', async () => {
  const { samsa } = await startCluster(false)
  await samsa('produce t', 'a')
  expect((await samsa('export /out')).out).toMatch(
    /--data-dir \S+ --port 0 --schema-registry-port 0/,
  )
})

test.each([
  ['omits a soft-deleted latest version that no record uses', LINE, false],
  [
    'keeps a soft-deleted version that a record uses',
    JSON.stringify({ value: '\0\0\0\0\x02\x0e\0' }),
    true,
  ],
])('an export %s', async (_, line, isKept) => {
  const { samsa, register, url } = await startCluster()
  const { fs } = fakeContext()
  await register('t-value', pay())
  await register('t-value', pay(TIP))
  await samsa('produce t --json', line)
  await fetch(`${url}/subjects/t-value/versions/2`, { method: 'DELETE' })
  const { error } = await samsa(`export /seed --schema-registry ${url}`, '', { fs })
  expect(readFile(fs, '/seed/seed.yaml')!.toString().includes('t-value.v2')).toBe(isKept)
  expect(error.includes('soft-deleted')).toBe(isKept)
})
