// Splits a shell script into its simple commands. It runs nothing, and expands no variables.

export interface ShellCommand {
  /** The words without their quotes, and without the keywords before them, such as `then`. */
  readonly words: readonly string[]
  /** The files to which the command's output is redirected. */
  readonly outputs: readonly string[]
}

const PLAIN = String.raw`'[^']*'|"(?:\\[^]|[^"\\])*"|\\[^]|[^()'"\\]`
/** Parentheses, with two further levels in them. */
const PARENTHESES = String.raw`\((?:${PLAIN}|\((?:${PLAIN}|\((?:${PLAIN})*\))*\))*\)`
const SUBSTITUTION = String.raw`\$${PARENTHESES}|\x60[^\x60]*\x60`
const QUOTED = String.raw`\$'(?:\\[^]|[^'\\])*'|'[^']*'|"(?:\\[^]|${SUBSTITUTION}|(?!\$\()[^"\\\x60])*"`
const WORD = String.raw`(?:${QUOTED}|${SUBSTITUTION}|\$\{[^}]*\}|=\([^)]*\)|\\[^]|[^\s;&|()<>])+`
const TOKEN = new RegExp(
  [
    // Comments, continued lines, tests and arithmetic contain no commands.
    String.raw`#.*|\\\n|\[\[\s[^]*?\s\]\]|\(\([^]*?\)\)`,
    String.raw`(?<redirect>[\d&]?(?:>>|<<<|[<>]&?)(?!\())[ \t]*(?<target>${WORD})?`,
    String.raw`(?<operator>\([ \t]*\)|;;|[;&|()\n])`,
    `(?<word>${WORD})`,
  ].join('|'),
  'g',
)
const HERE_DOCUMENT = /(?<!<)<<-?[ \t]*["'\\]?(\w+)["']?(.*\n)[^]*?^\s*\1$/gm
const KEYWORDS = /^(if|then|elif|else|fi|while|until|do|done|esac|time|[{}!])$/

/** Returns the commands in the order of the text, and the names of the script's functions. */
export function parseShell(script: string): { commands: ShellCommand[]; functions: string[] } {
  const commands: ShellCommand[] = []
  const functions: string[] = []
  let words: string[] = []
  let outputs: string[] = []
  let isPattern = false
  const text = `${script.replaceAll('\r\n', '\n').replaceAll(HERE_DOCUMENT, '$2')}\n`
  for (const { groups } of text.matchAll(TOKEN)) {
    const { redirect, target, operator, word } = groups!
    if (isPattern) {
      isPattern = operator !== ')' && word !== 'esac'
    } else if (word !== undefined) {
      for (const inner of substitutedCommands(word)) commands.push(inner)
      if (words.length > 0 || !KEYWORDS.test(word)) words.push(unquote(word))
      if (words[0] === 'function' && words.length === 2) functions.push(words.splice(0)[1]!)
      isPattern = words[0] === 'case' && word === 'in'
      if (isPattern) words = []
    } else if (redirect?.endsWith('>') && target !== undefined) {
      outputs.push(unquote(target))
    } else if (operator !== undefined) {
      const isEmpty = words.length + outputs.length === 0
      if (/^\(\s*\)$/.test(operator)) functions.push(words[0] ?? '')
      else if (!isEmpty && words[0] !== 'for') commands.push({ words, outputs })
      words = []
      outputs = []
      isPattern = operator === ';;'
    }
  }
  return { commands, functions }
}

function substitutedCommands(word: string): ShellCommand[] {
  const parts = word.match(new RegExp(`^'[^']*'|\\\\.|${SUBSTITUTION}`, 'g')) ?? []
  return parts
    .filter((part) => /^(\$\((?!\()|`)/.test(part))
    .flatMap((part) => parseShell(part.replace(/^(\$\(|`)/, '').slice(0, -1)).commands)
}

function unquote(word: string): string {
  return word.replaceAll(new RegExp(`${QUOTED}|\\\\[^]`, 'g'), (part) => {
    if (/^\$?'/.test(part)) return part.slice(part.indexOf("'") + 1, -1)
    if (part.startsWith('"')) return part.slice(1, -1).replaceAll(/\\(["\\$`])/g, '$1')
    return part === '\\\n' ? '' : part.slice(1)
  })
}
