// Reads the names and defaults in commands.md and configuration.md, and compares two such lists.

/** The default of each name, or NO_DEFAULT. */
export type Reference = ReadonlyMap<string, string>

const NO_DEFAULT = 'none'
/** The forms in which a description states a default. */
const DEFAULTS =
  /\bdefault(?: [\w ]+)?: (?:[^()]|\([^()]*\))*|(?:\w+ )?\((?:the )?default\)|[^.,()]*\bby default\b[^.(]*/gi
const KEY_SECTIONS: Readonly<Record<string, string>> = {
  'The development profile': 'development profile key',
  "Samsa's own keys": 'broker key',
  'Broker keys': 'broker key',
  'Topic keys': 'topic key',
  'Group keys': 'group key',
}

/** Returns each command, action and option, as in `samsa log dump --max VALUE`. */
export function commandsIn(page: string): Reference {
  const sections = sectionsOf(page)
  const connection = rowsOf(sections.get('Connection options') ?? '', 'Option')
  const names = new Map<string, string>()
  for (const [command, text] of sections) {
    if (!command.startsWith('samsa ')) continue
    const actions = rowsOf(text, 'Action')
    names.set(command, defaultIn(text.slice(0, text.indexOf('```'))))
    // Only the usage line names actions. In an example, that word can be an operand.
    for (const action of /^```text\nsamsa \S+ \[?([a-z|-]+)/m.exec(text)?.[1].split('|') ?? []) {
      names.set(`${command} ${action}`, NO_DEFAULT)
    }
    for (const [action, doc] of actions) names.set(`${command} ${action}`, defaultIn(doc))
    const shared = text.includes('(#connection-options)') ? connection : []
    for (const [spellings, doc] of [...rowsOf(text, 'Option'), ...shared]) {
      // The name of a value's placeholder does not matter.
      const value = /--\S+ \S/.test(spellings) ? ' VALUE' : ''
      const owners = /^([a-z-]+(?:, [a-z-]+)*): /.exec(doc)?.[1].split(', ') ?? []
      const prefixes = owners.length > 0 ? owners.map((one) => `${command} ${one}`) : [command]
      for (const prefix of prefixes) {
        for (const flag of spellings.match(/(?<=^|, )--?[\w-]+/g) ?? []) {
          names.set(`${prefix} ${flag}${value}`, defaultIn(doc))
        }
      }
    }
  }
  return names
}

/** Returns each key with its scope, as in `topic key retention.ms`. */
export function keysIn(page: string): Reference {
  const sections = sectionsOf(page)
  const names = new Map<string, string>()
  const unused = sections.get('Keys that have no effect') ?? ''
  const listed = [
    ...rowsOf(unused, 'Keys').map(([keys]) => keys),
    ...(unused.match(/^`\S+`,?$/gm) ?? []),
  ]
  for (const key of listed.join().match(/[\w.]+/g) ?? []) names.set(`broker key ${key}`, 'unused')
  for (const [heading, scope] of Object.entries(KEY_SECTIONS)) {
    const column = heading === 'The development profile' ? 1 : 2
    for (const row of rowsOf(sections.get(heading) ?? '', 'Key')) {
      names.set(`${scope} ${row[0].split(' ')[0]}`, row[column] || NO_DEFAULT)
    }
  }
  return names
}

export function differencesOf(released: Reference, present: Reference): string[] {
  return [...released].flatMap(([name, was]) => {
    // An option of one action may now apply to all actions of its command.
    const is = present.get(name) ?? present.get(name.replace(/^(samsa \S+) [a-z]\S* -/, '$1 -'))
    if (is === undefined) return `${name} is missing`
    return is === was ? [] : `${name} has the default "${is}" instead of "${was}"`
  })
}

function defaultIn(description: string): string {
  const stated = description.match(DEFAULTS)?.map((one) => one.replace(/^default: /, '').trim())
  return stated?.join('; ') ?? NO_DEFAULT
}

function sectionsOf(page: string): Map<string, string> {
  const sections = page.split(/^## /m).slice(1)
  return new Map(sections.map((text) => [text.split('\n', 1)[0], text.slice(text.indexOf('\n'))]))
}

/** Returns the cells of each table whose first column has this heading, without code marks. */
function rowsOf(text: string, firstHeading: string): string[][] {
  const tables = text.split('\n\n').filter((block) => block.startsWith(`| ${firstHeading} |`))
  const rows = tables.flatMap((table) => table.trimEnd().split('\n').slice(2))
  return rows.map((row) =>
    row
      .replaceAll('`', '')
      .split(/(?<!\\)\|/)
      .slice(1, -1)
      .map((cell) => cell.trim()),
  )
}
