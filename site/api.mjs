// Generates the API reference with TypeDoc, from the type declarations that the package ships.
/** @import { NavigationItem } from 'typedoc-plugin-markdown' */
/** @import { DefaultTheme } from 'vitepress' */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { Application, Comment, Converter, TypeScript } from 'typedoc'
import { GENERATED, ROOT } from './paths.mjs'

/** @type {Record<string, string>} */
const SUMMARIES = {
  samsa: 'Run a broker inside a Node.js process.',
  'samsa/streams': 'Process streams with the operators of Kafka Streams.',
  'samsa/testing': 'Start a broker for a test, wait for records and inject faults.',
  'samsa/testing/jest': 'Use the test fixture with Jest.',
  'samsa/testing/node': 'Use the test fixture with `node:test`.',
  'samsa/testing/remote': 'Control the broker that `samsa run` started.',
  'samsa/testing/vitest': 'Use the test fixture with Vitest.',
}

const OTHER_ENTRIES = `
For \`samsa/protocol\` and \`samsa/storage\`, see
[Protocol and storage libraries](../docs/reference/protocol-and-storage.md).
`

/** Writes the pages, and resolves with their sidebar. */
export async function writeApi() {
  const entries = readEntries()
  const files = [...entries.keys()]
  const tsconfig = path.join(GENERATED, 'tsconfig.json')
  const navigationJson = path.join(GENERATED, 'api.json')
  const compilerOptions = { module: 'preserve', lib: ['es2025'], types: ['node'], strict: true }
  writeFileSync(tsconfig, JSON.stringify({ compilerOptions, files }))
  // oxlint-disable-next-line typescript/no-redundant-type-constituents -- the linter runs without TypeDoc
  /** @type {import('typedoc').TypeDocOptions & import('typedoc-plugin-markdown').PluginOptions} */
  const options = {
    name: 'API reference',
    plugin: [import.meta.resolve('typedoc-plugin-markdown')],
    entryPoints: files,
    tsconfig,
    navigationJson,
    out: path.join(GENERATED, 'api'),
    entryFileName: 'index',
    readme: 'none',
    navigation: { includeFolders: false, includeGroups: true },
    logLevel: 'Warn',
    skipErrorChecking: true,
    disableSources: true,
    excludeExternals: true,
    hidePageHeader: true,
    useCodeBlocks: true,
    expandParameters: true,
    indexFormat: 'table',
    parametersFormat: 'table',
  }
  const app = await Application.bootstrapWithPlugins(options)
  app.converter.on(Converter.EVENT_CREATE_DECLARATION, (context, reflection) => {
    const node = context.getSymbolFromReflection(reflection)?.declarations?.[0]
    const name = node && TypeScript.isSourceFile(node) ? entries.get(node.fileName) : undefined
    if (name === undefined) return
    reflection.name = name
    reflection.comment = new Comment([{ kind: 'text', text: SUMMARIES[name] ?? '' }])
  })
  const project = await app.convert()
  if (project !== undefined) await app.generateOutputs(project)
  if (app.logger.hasErrors()) throw new Error('TypeDoc failed with the errors above')
  appendFileSync(path.join(GENERATED, 'api', 'index.md'), OTHER_ENTRIES)
  /** @type {NavigationItem[]} */
  const navigation = JSON.parse(readFileSync(navigationJson, 'utf8'))
  return navigation.map(sidebarItem)
}

/** Maps each declaration file to its import name. TypeDoc needs forward slashes on all systems. */
function readEntries() {
  /** @type {{ name: string, exports: Record<string, { require: { types: string } }> }} */
  const { name, exports } = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8'))
  return new Map(
    Object.entries(exports)
      .filter(([entry]) => path.posix.join(name, entry) in SUMMARIES)
      .map(([entry, targets]) => [
        path.join(ROOT, targets.require.types).replaceAll(path.sep, '/'),
        path.posix.join(name, entry),
      ]),
  )
}

/**
 * @param {NavigationItem} item
 * @returns {DefaultTheme.SidebarItem}
 */
function sidebarItem({ title, path: page, children }) {
  return {
    text: title,
    ...(page && { link: `/api/${page.replace(/index\.md$/, '')}` }),
    ...(children && children.length > 0 && { collapsed: true, items: children.map(sidebarItem) }),
  }
}
