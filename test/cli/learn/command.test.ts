import path from 'node:path'
import { expect, test, vi } from 'vitest'
import { parseArguments } from '../../../src/cli/shared/arguments.ts'
import { builtFiles } from '../../../src/cli/shared/built-files.ts'
import { readText } from '../../../src/config/text-file.ts'
import { bookmarksOf, readLog } from '../../../src/addons/lab/bookmarks.ts'
import { learn, learnDeclaration } from '../../../src/cli/learn/command.ts'
import { fakeContext } from '../fake-context.ts'
import { sampledTest } from '../../support/full-test.ts'

test('samsa learn takes optional lesson files as operands', () => {
  expect(parseArguments(learnDeclaration, []).operands).toEqual([])
  expect(parseArguments(learnDeclaration, ['a.md', 'b.md']).operands).toEqual(['a.md', 'b.md'])
})

test('serves custom lessons first and uses the command with which Samsa was started', async () => {
  const context = fakeContext({ program: 'npx samsa' })
  const built = JSON.stringify({ version: '1', files: [{ name: '01-log', text: 'it ships' }] })
  context.addFile(`${builtFiles()}/pages/lab/lessons.json`, built)
  const own = '# Mine\n\n## Do it\n    samsa cluster start\n'
  context.addFile('mine.md', own)
  const running = learn(context, ['mine.md', '--port', '0'])
  const { address } = await vi.waitFor(
    () => /(?<address>http\S+)/.exec(context.printed.out)!.groups!,
    { timeout: 60_000 },
  )
  const { files } = (await (await fetch(`${address}/lessons.json`)).json()) as never
  expect(files).toEqual([
    { name: 'mine', text: own.replace('samsa', 'npx samsa') },
    { name: '01-log', text: 'it ships' },
  ])
  expect((await fetch(`${address}/../package.json`)).status).toBe(404)
  // An invalid URL must not crash the server.
  expect((await fetch(`${address}//`)).status).toBe(404)
  context.signal('SIGINT')
  expect(await running).toBe(0)
})

const NOTICES = 'THIRD-PARTY-NOTICES.txt'
const LESSON =
  '# Mine\nAbout.\ntopic: orders\n\n## Do it\nText.\n\ndo: write "a"\ncheck: "a" is committed\n'

function withBuiltLab(more = {}) {
  const context = fakeContext(more)
  const files = [{ name: '01-log', text: LESSON }]
  const folder = `${builtFiles()}/pages/lab`
  context.addFile(`${folder}/lessons.json`, JSON.stringify({ version: '1', files }))
  for (const name of [
    'index.html',
    'page.js',
    'worker.js',
    'chunk.js',
    'simulated-run.js',
    'page.css',
    NOTICES,
  ]) {
    context.addFile(`${folder}/${name}`, name)
  }
  return context
}

/** Starts `samsa learn` on a free port, calls `visit`, and stops the command. */
async function whileServing(context, visit) {
  const before = context.printed.out.length
  const { promise, end } = endOfServing()
  const running = learn({ ...context, stopSignal: () => promise }, ['--port', '0'])
  const address = await vi.waitFor(() => /http\S+/.exec(context.printed.out.slice(before))![0], {
    timeout: 60_000,
  })
  try {
    await visit(`${address}/bookmarks.json`)
  } finally {
    end()
    await running
  }
}

function endOfServing() {
  let end
  const promise = new Promise<string>((resolve) => {
    end = resolve
  })
  return { promise, end }
}

const put = async (url, body) => (await fetch(url, { method: 'PUT', body })).status

test('keeps progress across ports and does not overwrite it with invalid input', async () => {
  const context = withBuiltLab({ environment: { HOME: '/home/ann' } })
  const bookmarks = { format: 2, changes: [{ do: 'reach', name: '01-log', step: 2, at: 5 }] }
  await whileServing(context, async (url) => {
    expect(await (await fetch(url)).json()).toEqual({ format: 2, changes: [] })
    expect(await put(url, JSON.stringify(bookmarks))).toBe(204)
    expect(await put(url, 'null')).toBe(400)
    expect(await put(url, ' '.repeat(70_000))).toBe(413)
  })
  expect(context.fs.readdir('/home/ann/.local/state/samsa')).toEqual(['lab.json'])
  await whileServing(context, async (url) => {
    expect(await (await fetch(url)).json()).toEqual(bookmarks)
  })
})

test('merges the progress of a tab into the file, also into that of 0.10.0', async () => {
  const context = withBuiltLab({ environment: { XDG_STATE_HOME: '/state' } })
  context.addFile('/state/samsa/lab.json', '{"steps":{"01-log":3},"finished":["02"]}')
  const changes = [{ do: 'reach', name: '01-log', step: 1, at: 5 }]
  await whileServing(context, async (url) => {
    await put(url, JSON.stringify({ format: 2, changes }))
    const saved = bookmarksOf(readLog(await (await fetch(url)).text(), [])!)
    expect(saved).toEqual({ steps: { '01-log': 3 }, finished: ['02'] })
  })
})

test('keeps serving the lab if progress cannot be saved', async () => {
  const context = withBuiltLab({ environment: { XDG_STATE_HOME: '/state' } })
  context.addFile('/state/samsa', 'a file, where the folder belongs')
  await whileServing(context, async (url) => {
    expect(await put(url, '{"steps":{},"finished":[]}')).toBe(507)
    expect((await fetch(url.replace('bookmarks', 'lessons'))).status).toBe(200)
  })
})

test('--site writes the lessons that it reports, together with their translations', async () => {
  const context = withBuiltLab()
  context.addFile('/class/mine.md', LESSON)
  context.addFile('/class/mine.de.md', '# Meins\n## Tu es\nText.')
  context.addFile('/class/mine.fr.md', '# Le mien\n## Fais-le\nenglish: outdated\nTexte.')
  context.addFile('/class/fr.txt', 'language: Français\nWrite\n  Écrire')
  expect(await learn(context, ['--site', '/site', '/class/mine.md', '/class/fr.txt'])).toBe(0)
  expect(context.printed.out).toMatch(
    /^Exported the lab with 2 lessons to \/site\n[^]*<iframe .*mine&embed/,
  )
  expect(context.printed.error).toMatch(/mine\.fr\.md is missing ## Do it \(english: \w+\)/)
  expect(context.fs.readdir(path.resolve('/site'))).toHaveLength(8)
  expect(readText(context, path.resolve('/site', NOTICES))).toBe(NOTICES)
  const { files, languages } = JSON.parse(readText(context, path.resolve('/site/lessons.json')))
  expect(files.map(({ name }) => name)).toEqual(['mine', 'mine.de', 'mine.fr', '01-log'])
  expect(languages.map(({ name }) => name)).toEqual(['fr'])
})

test.for([
  ['/bad.md', '# Mine\n## Do it\ndo: fly', /^[/\\]bad\.md is not a valid lesson\. Line 3: /],
  ['/01-log.de.md', 'Nur Text', /^[/\\]01-log\.de\.md is not a valid lesson\. .*title/],
  [
    '/fr.txt',
    'language: Français\n  Écrire',
    /^[/\\]fr\.txt is not a valid phrase book\. Line 2: /,
  ],
] as const)('writes no site given %s', async ([file, text, why]) => {
  const context = withBuiltLab()
  context.addFile(file, text)
  await expect(learn(context, ['--site', '/site', file])).rejects.toThrow(why)
  expect(context.fs.stat('/site')).toBeUndefined()
})

test('--lesson prints a link to that lesson on the port in use', async () => {
  const context = withBuiltLab({ stopSignal: async () => 'SIGINT' })
  await learn(context, ['--lesson', '1', '--port', '0'])
  expect(context.printed.out).toMatch(/localhost:\d+\/\?lesson=1\n/)
  await expect(learn(context, ['--lesson', '2'])).rejects.toThrow(/'2' for --lesson.*01-log/)
})

sampledTest(4).for([
  ['topic: a, min.insync.replica=2\n## S', /mine\.md: Cannot create topic a: .*insync\.replica\b/],
  ['broker: num.partition=2\n## S', /num\.partition \(from a “broker:” line\)/],
  ['begin: at startup\ntopic: a, 5 replicas\n## S', /is not created.*gets 3 replicas/],
  [
    'topic: a\n## S\ndo: kill node 0\ncheck: b-0 has no leader',
    /no node 0.*“S” .*b-0 has no leader\. Partitions: a-0/,
  ],
  [
    'topic: a\n## S\ndo: set retention=1 for a\ndo: write "\\"b"',
    /^(?=.*not escape).*“S”: Cannot set retention=1/,
  ],
  ['topic: a\n## S\ndo: set retention=1 for a\n## T\ndo: write "b"', /“S”: Cannot set/],
  ['## S\ndo: kill node 1\ncheck: node 2 is running', /“S” is complete before/],
  ['## S\ncheck: node 1 is down\n## T\ndo: kill node 0', /^$/],
] as const)('--site plays %j, and still exits with 0', async ([text, warning]) => {
  const context = withBuiltLab()
  context.addFile('/mine.md', `# Mine\n${text}`)
  expect(await learn(context, ['--site', '/site', '/mine.md'])).toBe(0)
  expect(context.printed.error.replaceAll('\n', ' ')).toMatch(warning)
})

test('serves the page and stops without waiting for a lesson to be played', async () => {
  const pause = vi.fn<() => Promise<void>>(() => new Promise(() => undefined))
  const context = withBuiltLab({ pause, stopSignal: async () => 'SIGINT' })
  context.addFile('/mine.md', LESSON)
  expect(await learn(context, ['/mine.md', '--port', '0'])).toBe(0)
  expect(pause).toHaveBeenCalled()
  expect(context.printed.out).toContain('http://localhost')
})

test('escapes control characters in the names of lesson files and of the site', async () => {
  const context = withBuiltLab()
  const name = '/a\n\u001Bb'
  context.addFile(`${name}.md`, '# Mine\n## S\n### T\ndo: kill node 0')
  context.addFile(`${name}/index.html`, 'mine')
  await learn(context, ['--site', name, `${name}.md`])
  const { out, error } = context.printed
  expect(error).toMatch(/shown as text[^]*no node 0[^]*Moved/)
  expect(out + error).not.toContain('\u001B')
  context.addFile(`${name}.md`, 'No title')
  await expect(learn(context, [`${name}.md`])).rejects.toThrow(String.raw`a\u000a\u001bb.md`)
})
