// One run of an example that consists of several programs: its data folder, its ports and its logs.
import { randomBytes, randomInt } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { createTemporaryFolder, lockFolder } from './data-folder.ts'
import { BROKER_IS_READY, DECOMPRESS, SAMSA_COMMAND, startSamsa } from './launcher.ts'
import { choosePort } from './ports.ts'
import { type Program, type ProgramOptions, startProgram } from './programs.ts'

/** `npm start` runs the TypeScript source, and `samsa example run` a bundle of each program. */
const MAIN_FILE = process.argv[1] ?? ''
const IS_BUNDLE = MAIN_FILE.endsWith('.js')
const EXIT_USAGE = 2
/**
 * By default, the offsets of a group expire when it has had no members for a week. Its state would
 * remain, so a service would then count all records a second time.
 */
const KEEP_OFFSETS = `--set=offsets.retention.minutes=${2 ** 31 - 1}`

export class Workspace {
  /** With --verify, the example needs its real servers, and avoids the usual ports. */
  readonly isVerifying: boolean
  /** Whether the next run gets the same folder. */
  readonly keepsData: boolean
  readonly folder: string
  readonly #project: URL

  /** Reads the command line, and opens the data folder. `project` is the example's folder. */
  constructor(project: URL) {
    const options = process.argv.slice(2)
    const unknown = options.find((option) => option !== '--verify')
    if (unknown !== undefined) {
      console.error(`Unknown option '${unknown}'. The only option is --verify.`)
      process.exit(EXIT_USAGE)
    }
    const name = path.basename(fileURLToPath(project))
    this.#project = project
    this.isVerifying = options.length > 0
    this.keepsData = !IS_BUNDLE && !this.isVerifying
    // The data includes passwords. The servers inherit this mask.
    process.umask(0o077)
    this.folder = this.keepsData
      ? lockFolder(fileURLToPath(new URL('data', project)))
      : createTemporaryFolder(name)
    if (IS_BUNDLE && !this.isVerifying) {
      console.error(
        'The data of this run is temporary, and is deleted when it stops. To keep it, run a\n' +
          `copy of the example: ${SAMSA_COMMAND} example copy ${name}\n`,
      )
    }
    rmSync(this.path('logs'), { recursive: true, force: true })
    mkdirSync(this.path('logs'))
  }

  path(...names: string[]): string {
    return path.join(this.folder, ...names)
  }

  /** Returns the file with this run's output of a program. */
  logFile(name: string): string {
    return this.path('logs', `${name}.log`)
  }

  /** Returns the lines of the start message that say where the data and the logs are. */
  describeFolders(): string {
    const shown = (file: string) => (this.keepsData ? path.relative('.', file) : file)
    const logs = `  Logs     ${shown(this.path('logs'))}`
    return this.keepsData ? `  Data     ${shown(this.folder)} (kept between runs)\n${logs}` : logs
  }

  /** Chooses a port, and passes it to all later programs in the environment variable. */
  async port(variable: string, usual: number): Promise<number> {
    const port = await choosePort(variable, this.isVerifying ? randomInt(10_000, 20_000) : usual)
    process.env[variable] = String(port)
    return port
  }

  /** Returns a random text that stays the same for as long as the data is kept. */
  secret(name: string, bytes = 16): string {
    const file = this.path('secrets', name)
    if (!existsSync(file)) {
      mkdirSync(path.dirname(file), { recursive: true })
      // A crash must not leave an empty secret behind.
      writeFileSync(`${file}.new`, randomBytes(bytes).toString('hex'), { flush: true })
      renameSync(`${file}.new`, file)
    }
    return readFileSync(file, 'utf8')
  }

  /** Starts a server. If it exits, the other programs keep running, but --verify fails. */
  startServer(
    name: string,
    command: readonly [string, ...string[]],
    options: ProgramOptions,
  ): Promise<Program> {
    return startProgram(name, command, {
      logFile: this.logFile(name),
      isEssential: this.isVerifying,
      ...options,
    })
  }

  /** Starts a `samsa` command as a server that is stopped cleanly. */
  startSamsa(name: string, args: readonly string[], ready: RegExp): Promise<Program> {
    return startSamsa(args, {
      name,
      ready,
      logFile: this.logFile(name),
      stopSignal: 'SIGTERM',
      isEssential: this.isVerifying,
    })
  }

  /** Starts a broker that stores its data in the folder. `args` follow `samsa start`. */
  startBroker(args: readonly string[]): Promise<Program> {
    const dataDir = `--data-dir=${this.path('kafka')}`
    const words = ['start', KEEP_OFFSETS, DECOMPRESS, ...args, dataDir]
    return this.startSamsa('broker', words, BROKER_IS_READY)
  }

  /**
   * Starts src/services/NAME.ts, and resolves when it prints a line that ends in "is running". The
   * name of an instance, such as NAME-2, ends in its number.
   */
  startService(name: string, options: Partial<ProgramOptions> = {}): Promise<Program> {
    const service = name.replace(/-\d+$/, '')
    const file = this.#fileOf(service, `src/services/${service}.ts`)
    return startProgram(name, [process.execPath, ...process.execArgv, file], {
      ready: /is running$/,
      show: /^(\S+ )?(WARN|ERROR) /,
      logFile: this.logFile(name),
      ...options,
    })
  }

  /** Runs the checks in verify/main.js, which end the process. */
  async verify(): Promise<never> {
    const url = pathToFileURL(this.#fileOf('verify', 'verify/main.js')).href
    const checks = (await import(url)) as { verify(workspace: Workspace): Promise<never> }
    return checks.verify(this)
  }

  #fileOf(name: string, source: string): string {
    if (IS_BUNDLE) return MAIN_FILE.replace(/\.js$/, `-${name}.js`)
    return fileURLToPath(new URL(source, this.#project))
  }
}
