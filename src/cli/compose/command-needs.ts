// Follows a command through its shell scripts, and finds what it needs that the container lacks.
import path from 'node:path'
import type { ContainerFiles } from './container-files.ts'
import { contains, HOME_FOLDER, WRITABLE_FOLDERS, withoutLinks } from './image-paths.ts'
import { expandVariables } from './project.ts'
import { parseShell, type ShellCommand } from './shell-commands.ts'

export interface Needs {
  /** The programs and files that neither the image nor a mount provides. */
  readonly missing: readonly string[]
  /** The image's files that the command changes, and that only root can write. */
  readonly readOnly: readonly string[]
  /** The variables after the command's assignments. */
  readonly variables: Readonly<Record<string, string>>
  /** The arguments of kafka-server-start, with absolute paths, if the command calls that script. */
  readonly startArguments: readonly string[] | undefined
  /** Every command that was found, one on each line. It may contain secrets. */
  readonly text: string
}

export interface Container {
  readonly files: ContainerFiles
  readonly variables: Readonly<Record<string, string>>
  readonly workingDirectory: string
}

const BUILTINS = `: [ alias break builtin command compgen continue declare disown echo eval exit
  getopts hash jobs kill let local mapfile popd printf pushd read readarray readonly return set
  shift shopt test trap type ulimit umask unset wait`.split(/\s+/)
/** Programs that run the rest of their arguments, after options, numbers and signal names. */
const WRAPPERS = /^(env|nice|nohup|setsid|timeout|tini|(__cacert_)?entrypoint\.sh)$/
const WRAPPER_OPTION = /^(-|[A-Z]+$|\d+(\.\d+)?[smh]?$)/
/** The folders in which the other images have files that Samsa's lacks. */
const INSTALLATION_PATH =
  /^\/(opt|etc\/(kafka|confluent|schema-registry)[\w-]*|usr\/(local\/lib|share\/java))\/[\w./-]+$/
const WRITABLE = [...WRITABLE_FOLDERS, HOME_FOLDER, '/dev', '/proc', '/tmp', '/var/tmp']
const PROGRAM_FOLDERS = ['/usr/local/bin', '/usr/bin']

/** `words` is a program and its arguments. A name that depends on an unknown variable is skipped. */
export function needsOf(container: Container, words: readonly string[]): Needs {
  const walk = new CommandWalk(container)
  walk.visit({ words, outputs: [] })
  return walk.needs()
}

class CommandWalk {
  readonly #files: ContainerFiles
  readonly #variables: Record<string, string>
  readonly #missing = new Set<string>()
  readonly #readOnly = new Set<string>()
  readonly #created = new Set<string>()
  readonly #functions = new Set<string>()
  readonly #scripts = new Set<string>()
  readonly #lines: string[] = []
  #directory: string
  #startArguments: string[] | undefined

  constructor({ files, variables, workingDirectory }: Container) {
    this.#files = files
    this.#variables = { ...variables }
    this.#directory = workingDirectory
  }

  needs(): Needs {
    return {
      missing: [...this.#missing].filter((name) => !this.#functions.has(name)),
      readOnly: [...this.#readOnly],
      variables: this.#variables,
      startArguments: this.#startArguments,
      text: this.#lines.join('\n'),
    }
  }

  visit({ words, outputs }: ShellCommand): void {
    this.#lines.push(words.join(' '))
    for (const file of outputs) this.#write(file)
    const [first, ...rest] = words
    if (first === undefined) return
    const program = expandVariables(first, this.#variables)
    const name = path.posix.basename(program)
    const isMounted = program.includes('/') && this.#files.mountOf(this.#resolve(program))
    const isWrapper =
      program === 'exec' || (WRAPPERS.test(name) && !isMounted && this.#find(program))
    if (this.#assign(first) || isWrapper) {
      const start = rest.findIndex(
        (word) => !WRAPPER_OPTION.test(expandVariables(word, this.#variables)),
      )
      if (start >= 0) this.visit({ words: rest.slice(start), outputs: [] })
    } else if (program !== first && isLiteral(program) && /\s/.test(program)) {
      this.visit({ words: [...program.trim().split(/\s+/), ...rest], outputs: [] })
    } else if (program === 'export') {
      for (const word of rest) this.#assign(word)
    } else if (program === 'cd') {
      this.#directory = this.#resolve(rest[0] ?? HOME_FOLDER)
    } else if (program === '.' || program === 'source') {
      this.#runFile(rest[0])
    } else if (/^(ba|da)?sh$/.test(name)) {
      const operand = rest.find(
        (word, i) => !/^[-+]/.test(word) && !/^-\w*o$/.test(rest[i - 1] ?? ''),
      )
      if (rest.some((word) => /^-[a-z]*c[a-z]*$/.test(word))) this.#runScript(operand ?? '')
      else this.#runFile(operand)
    } else if (!BUILTINS.includes(program)) {
      this.#runFile(this.#find(program))
      this.#visitArguments(name, rest)
    }
  }

  #assign(word: string): boolean {
    const [, name, text = ''] = /^(\w+)(?:\[.*\])?\+?=(.*)$/s.exec(word) ?? []
    const value = expandVariables(text, this.#variables)
    // An empty value is usually a placeholder that a later branch replaces.
    if (name !== undefined && value !== '' && isLiteral(value)) this.#variables[name] = value
    return name !== undefined
  }

  /** Returns the path of a program, or undefined if it is missing or unknown. */
  #find(program: string): string | undefined {
    if (!isLiteral(program)) return undefined
    const candidates = program.includes('/')
      ? [program]
      : PROGRAM_FOLDERS.map((folder) => `${folder}/${program}`)
    const found = candidates.find((file) => this.#exists(file))
    // A command that is not run by a shell can be a whole line, with secrets in its arguments.
    if (found === undefined) this.#missing.add(program.trim().split(/\s/)[0]!)
    return found
  }

  #runFile(file: string | undefined): void {
    if (file === undefined || !this.#read(file)) return
    const resolved = this.#resolve(file)
    if (this.#scripts.has(resolved) || !this.#files.mountOf(resolved)) return
    this.#scripts.add(resolved)
    const text = this.#files.text(resolved) ?? ''
    const interpreter = /^#!\s*(?:\S*\/env\s+)?([^\s-]\S*)/.exec(text)?.[1] ?? 'sh'
    if (/\b(ba|da)?sh$/.test(interpreter)) this.#runScript(text)
    else this.#find(interpreter)
  }

  #runScript(text: string): void {
    const { commands, functions } = parseShell(text)
    for (const name of functions) this.#functions.add(name)
    for (const command of commands) this.visit(command)
  }

  #visitArguments(program: string, words: readonly string[]): void {
    const operands = words.filter((word) => !/^(-|\d*$)/.test(word))
    const isEdit = program === 'sed' && words.some((word) => /^-(\w*i|-in-place)/.test(word))
    const written = /^(mkdir|tee|touch)$/.test(program) ? operands : []
    const copies = /^(cp|ln|mv)$/.test(program) ? operands.slice(-1) : []
    const inputs =
      program === 'rm' ? [] : operands.filter((one) => ![...written, ...copies].includes(one))
    for (const word of inputs) {
      if (!INSTALLATION_PATH.test(expandVariables(word, this.#variables))) continue
      if (this.#read(word) && isEdit) this.#write(word)
    }
    for (const file of [...written, ...copies]) this.#write(file, program === 'mkdir')
    for (const file of copies.length > 0 ? inputs : []) {
      this.#created.add(this.#resolve(`${copies[0]}/${path.posix.basename(file)}`))
    }
    if (program.startsWith('kafka-server-start')) this.#visitStart(words)
  }

  #visitStart(words: readonly string[]): void {
    const [file, ...options] = words.filter((word) => word !== '-daemon')
    if (file === undefined) return
    this.#read(file)
    this.#startArguments = [
      this.#resolve(file),
      ...options.map((word) => expandVariables(word, this.#variables)),
    ]
  }

  /** Returns whether the file is known to exist. */
  #read(file: string): boolean {
    if (!isLiteral(this.#resolve(file))) return false
    if (this.#exists(file)) return true
    this.#missing.add(expandVariables(file, this.#variables))
    return false
  }

  #write(file: string, createsParents = false): void {
    const resolved = this.#resolve(file)
    if (!isLiteral(resolved)) return
    const isWritable = WRITABLE.some((folder) => contains(folder, resolved))
    if (!isWritable && !this.#files.mountOf(resolved))
      this.#readOnly.add(expandVariables(file, this.#variables))
    const parent = path.posix.dirname(expandVariables(file, this.#variables))
    if (!createsParents && INSTALLATION_PATH.test(`${parent}/file`)) this.#read(parent)
    if (!this.#files.has(resolved)) this.#created.add(resolved)
  }

  #exists(file: string): boolean {
    const resolved = this.#resolve(file)
    const isCreated = [...this.#created].some(
      (one) => contains(one, resolved) || contains(resolved, one),
    )
    return isCreated || !isLiteral(resolved) || this.#files.has(resolved)
  }

  #resolve(file: string): string {
    const text = expandVariables(file, this.#variables)
    return withoutLinks(text.startsWith('/') ? text : `${this.#directory}/${text}`)
  }
}

export function isLiteral(word: string): boolean {
  return !/[$`*?~]/.test(word)
}
