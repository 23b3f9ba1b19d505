// Renders the markup of lesson text, for the page and the handout.
import type { ComponentChildren } from 'preact'
import { Term } from '../../ui/term.tsx'
import { findTerm, TERMS, type TermName } from '../../ui/terms.ts'
import { translated } from '../language.ts'
import { LIST_ITEM } from '../lesson-lines.ts'

export function Paragraph({ text }: { readonly text: string }) {
  if (text.startsWith('    ')) {
    const lines = text.slice(4).split('\n')
    return (
      <pre class="program">
        {lines.map((line, i) => (
          <span key={i}>{keepWordsUnbroken(line)}</span>
        ))}
      </pre>
    )
  }
  const lines = text.split('\n')
  const prose = LIST_ITEM.test(lines[0]!) ? undefined : lines.shift()
  return (
    <>
      {prose !== undefined && <p>{inline(prose)}</p>}
      {lines.length > 0 && <ol>{lines.map(listItem)}</ol>}
    </>
  )
}

function listItem(line: string, i: number) {
  const [marker = '', number] = LIST_ITEM.exec(line) ?? []
  // Markdown allows “1.” for every item, so the browser numbers those.
  const style = number ? '' : 'list-style: disc; counter-increment: list-item 0'
  const value = i === 0 || number !== '1' ? number : undefined
  return <li {...{ style, value }}>{inline(line.slice(marker.length))}</li>
}

function keepWordsUnbroken(code: string): ComponentChildren[] {
  return code.split(/( +)/).map((word, i) =>
    word.includes('-') ? (
      <span key={i} class="hyphenated">
        {word}
      </span>
    ) : (
      word
    ),
  )
}

/** Renders a glossary term with a tooltip in the page's language. */
export function Word({ name, text }: { readonly name: TermName; readonly text?: string }) {
  return (
    <Term name={name} meaning={translated(TERMS[name])}>
      {text ?? translated(name)}
    </Term>
  )
}

/** Returns the glossary terms that are marked in a text. */
export function termsIn(text: string): TermName[] {
  return text
    .replaceAll('*', '')
    .split(INLINE_MARKUP)
    .flatMap((part) => termOf(part)?.name ?? [])
}

const INLINE_FORMS = [
  /`[^`]+`/,
  /\*\*\S.*?\*\*(?!\*)/,
  /\*[^*\s][^*]*\*/,
  /<https?:\/\/[^\s<>]+>/,
  /(?<!!)\[[^\]]+\]\((?:[^\s()]|\([^\s()]*\))+(?: "[^"]*")?\)/,
  /\[[^\]]+\]/,
]
const INLINE_MARKUP = new RegExp(`(${INLINE_FORMS.map(({ source }) => source).join('|')})`)
/** Matches an http, https, mailto or relative URL, but not “[record](s)” or “[ISR](1,2)”. */
const LINK_TARGET = /^(https?:\/\/|mailto:|[^:]*([/?#]|\.[a-z]\w*$))/i

/** Renders `code`, **bold text**, *UI labels*, [links](URL), and [terms] with their tooltips. */
export function inline(text: string): ComponentChildren[] {
  return text.split(INLINE_MARKUP).map((part, i) => {
    if (i % 2 === 0) return part
    if (part.startsWith('`')) return <code key={i}>{keepWordsUnbroken(part.slice(1, -1))}</code>
    if (part.startsWith('**')) return <strong key={i}>{inline(part.slice(2, -2))}</strong>
    if (part.startsWith('*')) return <em key={i}>{inline(part.slice(1, -1))}</em>
    if (part.startsWith('<')) return link(part.slice(1, -1), part.slice(1, -1))
    const [, label = '', target] = /^\[([^\]]+)\]\((.+)\)$/.exec(part) ?? []
    if (target !== undefined) {
      const [, href = '', title] = /^<?(\S+?)>?(?: "(.*)")?$/.exec(target) ?? []
      if (!LINK_TARGET.test(href)) return [inline(`[${label}]`), `(${target})`]
      return link(href, inline(label), title)
    }
    const term = termOf(part)
    return term === undefined ? part : <Word key={i} {...term} />
  })
}

function link(href: string, label: ComponentChildren, title?: string) {
  return <a {...{ href, title, target: '_blank', rel: 'noreferrer' }}>{label}</a>
}

/** Parses [record], or [Records|record] to show different text for a term. */
function termOf(part: string): { readonly name: TermName; readonly text: string } | undefined {
  const [, text = '', name = text] = /^\[([^|]+)(?:\|(.+))?\]$/.exec(part) ?? []
  const term = findTerm(name)
  return term === undefined ? undefined : { name: term, text }
}
