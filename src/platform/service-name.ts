// Derives a short name from a process. A command line may hold a password, so a name is only ever
// that of an executable, an existing file or folder, or a Java main class.
//
// Processes with the same program, arguments and folder are one service, whatever their
// environment. The process that started the broker is no service, and neither is a known port
// forwarder such as ssh.
import path from 'node:path'
import { startOf } from '../../base/printable.ts'
import type { Holder } from './programs.ts'

export interface EntryPoint {
  readonly name: string
  /** The script, class or executable. Undefined for code from standard input or an option. */
  readonly target: string | undefined
  /** The words after the target. They tell services apart, and must never be shown. */
  readonly args: readonly string[]
}

/** These pass on the connections of other programs. */
const FORWARDERS = new RegExp(
  '^(docker|com\\.docker|vpnkit|podman|gvproxy|slirp4netns|rootless(kit|port)|limactl|qemu-|' +
    'OrbStack|VBox|toxiproxy|stunnel)|^(sshd?(-session)?|socat|nc|ncat|kubectl|pasta(\\.avx2)?|' +
    'haproxy|nginx|envoy|ngrok|init)$',
)
/** Editors forward ports too. The other programs are tools, and no services. */
const NO_SERVICES =
  /\/\.vscode-server\/bin\/|\/(kcat|kafkacat|samsa)$|^(org\.apache\.)?kafka\.tools\./
const INTERPRETERS = /^(node(js)?|bun|deno|python|pypy|ruby|php|dotnet)[\d.]*$/i
const INLINE_CODE = /^(-[cep]?|--eval|--print)$/
const PRELOAD_OPTIONS = /^(-r|--require|--import|--(experimental-)?loader)$/
const JAVA_VALUE_OPTIONS = /^(-cp|-classpath|-p|--[a-z-]*path|--add-[a-z]+|--enable-native-access)$/
const QUALIFIED_CLASS = /^([a-z]\w*\.)+[A-Z]\w*$/
const SCRIPT = /\.([cm]?[jt]s|py|rb|php|dll)$/
const LIBRARY_FOLDERS = /\/(node_modules|site-packages)\//
const GENERIC = /^(main|__main__|index|app|application|server|run|manage|src|dist|build|lib|bin)$/i
const MAX_NAME_LENGTH = 60
const MAX_WORDS_IN_PATH = 8
/** Paths are rejoined only among this many words, because each attempt reads the disk. */
const MAX_REJOINED_WORDS = 32

/** Returns undefined if the process is no service. Paths are those of Linux or macOS. */
export function entryPointOf(
  holder: Holder,
  exists: (file: string) => boolean,
): EntryPoint | undefined {
  const { command, directory } = holder
  const isPath = (text: string): boolean =>
    exists(text.startsWith('/') ? text : `${directory}/${text}`)
  const words = holder.words ?? splitCommand(command, isPath)
  // A process can replace its first word with any title.
  const first = isPath(words[0]!) ? words[0]! : words[0]!.split(/[\s:]/)[0]!
  const executable = path.posix.basename(first)
  if (!/^[\w.+-]+$/.test(executable) || FORWARDERS.test(executable)) return undefined
  const launched = [`/${first}`, words[1] ?? '']
  if (launched.some((word) => NO_SERVICES.test(word))) return undefined

  let found: EntryPoint | undefined = { name: executable, target: executable, args: words.slice(1) }
  if (executable === 'java') found = javaEntryPoint(words, holder.words !== undefined)
  else if (INTERPRETERS.test(executable)) found = scriptIn(words, directory, exists)
  const { name = '', target, args = words.slice(1) } = found ?? {}
  if (NO_SERVICES.test(target ?? '')) return undefined
  const short = specificName(`${directory}/${name}`) ?? executable
  return { name: startOf(short, MAX_NAME_LENGTH), target, args }
}

/** ps joins the words with spaces. A space belongs to a word if the result is an existing path. */
function splitCommand(command: string, isPath: (text: string) => boolean): string[] {
  const words = command.split(' ')
  for (let i = 0; i < Math.min(words.length, MAX_REJOINED_WORDS); i++) {
    const parts = words.slice(i, i + MAX_WORDS_IN_PATH)
    while (parts.length > 1 && !isPath(parts.join(' '))) parts.pop()
    words.splice(i, parts.length, parts.join(' '))
  }
  return words
}

function scriptIn(
  words: readonly string[],
  directory: string,
  exists: (file: string) => boolean,
): EntryPoint | undefined {
  for (const [i, word] of words.entries()) {
    if (INLINE_CODE.test(word)) return undefined
    if (i === 0 || word.startsWith('-') || PRELOAD_OPTIONS.test(words[i - 1]!)) continue
    // Python's runners take a module, as in `faststream run shop.billing:app`.
    const module = word.split(':')[0]!.replaceAll('.', '/')
    const target = [word, `${word}.js`, `${module}.py`, `${module}/__main__.py`]
      .map((file) => path.posix.resolve(directory, file))
      .find((file) => SCRIPT.test(file) && !LIBRARY_FOLDERS.test(file) && exists(file))
    if (target) return { name: target.replace(SCRIPT, ''), target, args: words.slice(i + 1) }
  }
  return undefined
}

function javaEntryPoint(words: readonly string[], areExact: boolean): EntryPoint | undefined {
  // A word may be something else if an option was split at a space, or a file names the class.
  const isCertain = areExact && !words.some((word) => word.startsWith('@'))
  const mainClass = isCertain ? /([A-Z]\w*)(?:\.java)?$/ : /^(?:[a-z]\w*\.){2,}([A-Z]\w*)$/
  for (const [i, word] of words.entries()) {
    const target = word.replace(/^--module=/, '')
    if (i === 0 || /^[-@]/.test(target) || JAVA_VALUE_OPTIONS.test(words[i - 1]!)) continue
    const isJar = words[i - 1] === '-jar'
    const name = (isJar ? /([^/]+?)(?:-\d[^/]*)?\.[jw]ar$/ : mainClass).exec(target)?.[1]
    if (name) return { name, target, args: words.slice(i + 1) }
    // The application's arguments follow its main class, even if that has given no name.
    const followsPath = JAVA_VALUE_OPTIONS.test(words[i - 2] ?? '') && /^[\w.]+$/.test(target)
    const isMain = i === 1 || target !== word || followsPath || QUALIFIED_CLASS.test(target)
    if (areExact || isJar || isMain) break
  }
  return undefined
}

/** Returns the last part of a path that says more than "main" or "src". */
function specificName(file: string): string | undefined {
  return file.split('/').findLast((part) => part !== '' && !GENERIC.test(part))
}
