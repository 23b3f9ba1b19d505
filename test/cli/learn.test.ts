import { expect, test, vi } from 'vitest'
import { parseArguments } from '../../src/cli/arguments.ts'
import { builtFiles } from '../../src/cli/built-files.ts'
import { learn, learnDeclaration } from '../../src/cli/learn.ts'
import { fakeContext } from './fake-context.ts'

test('samsa learn needs nothing, and takes lessons of your own', () => {
  expect(parseArguments(learnDeclaration, []).operands).toEqual([])
  expect(parseArguments(learnDeclaration, ['a.md', 'b.md']).operands).toEqual(['a.md', 'b.md'])
})

test('lessons of your own come first, and commands are named as samsa was called', async () => {
  const context = fakeContext({ program: 'npx samsa' })
  const built = JSON.stringify({ version: '1', files: [{ name: '01-log', text: 'it ships' }] })
  context.addFile(`${builtFiles()}/pages/lab/lessons.json`, built)
  const own = '# Mine\n\n## Do it\n    samsa cluster start\n'
  context.addFile('mine.md', own)
  const running = learn(context, ['mine.md', '--port', '0'])
  const { address } = await vi.waitFor(
    () => /(?<address>http\S+)/.exec(context.printed.out)!.groups!,
  )
  const { files } = (await (await fetch(`${address}/lessons.json`)).json()) as never
  expect(files).toEqual([
    { name: 'mine', text: own.replace('samsa', 'npx samsa') },
    { name: '01-log', text: 'it ships' },
  ])
  expect((await fetch(`${address}/../package.json`)).status).toBe(404)
  // No URL, and no reason to end.
  expect((await fetch(`${address}//`)).status).toBe(404)
  context.signal('SIGINT')
  expect(await running).toBe(0)
})
