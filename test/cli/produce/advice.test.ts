import { expect, test } from 'vitest'
import { Terminal } from '../terminal.ts'

test('a topic that the broker does not create is reported as missing', async () => {
  const terminal = await Terminal.open('auto.create.topics.enable=false')
  const { code, error } = await terminal.run('produce ordres', 'a\n')
  expect(code).toBe(1)
  expect(error).toMatch(/^samsa: Topic ordres does not exist.*; waiting$/m)
  expect(error).toMatch(/Topic ordres does not exist\. Run 'samsa topics list/)
  expect(error).not.toContain('down or slow')
})

test('the advice for a JSON file as an argument sends an indented object whole', async () => {
  const terminal = await Terminal.open()
  const { error } = await terminal.run('produce a order.json')
  const [, advised] = /as in '(.*) < order\.json'/.exec(error)!
  expect((await terminal.paste(advised!, '{\n  "id": 1,\n  "n": 2\n}\n')).code).toBe(0)
  expect((await terminal.run('consume a --from-beginning')).out).toBe('{"id":1,"n":2}\n')
})
