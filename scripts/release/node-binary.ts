// Checks the Node binary that the platform wheel and the platform jar carry. It must run on a machine
// with nothing but the operating system.
import { createHash } from 'node:crypto'
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs'
import path from 'node:path'
import { type Executable, inspectExecutable } from './executable.ts'
import { ReleaseFailure } from './failure.ts'

export interface NodeBinary {
  readonly path: string
  /** The binary's name in the packages. */
  readonly fileName: 'node' | 'node.exe'
  readonly licensePath: string
  readonly version: string
  readonly sha256: string
  /** Node's platform and architecture, such as linux-x64. */
  readonly target: string
  /** The wheel's platform tag, such as manylinux_2_28_x86_64. */
  readonly wheelTag: string
}

export interface NodeChoice {
  readonly path: string
  readonly target: string
  readonly licensePath: string | undefined
  /** The `engines.node` field of package.json, such as `>=26`. */
  readonly engine: string
}

export const TARGETS = ['linux', 'darwin', 'win32'].flatMap((os) => [`${os}-x64`, `${os}-arm64`])

const WINDOWS_LIBRARIES =
  'advapi32|bcrypt|crypt32|dbghelp|iphlpapi|kernel32|ntdll|ole32|oleaut32|psapi|secur32|shell32|' +
  'shlwapi|user32|userenv|version|winmm|ws2_32|api-ms-win-.*'
const SYSTEM_LIBRARIES: Readonly<Record<Executable['platform'], RegExp>> = {
  // These are among the libraries that a manylinux wheel may assume.
  linux: /^(lib(atomic|c|m|dl|rt|pthread|util|gcc_s|stdc\+\+)|ld-linux-(x86-64|aarch64))\.so\.\d+$/,
  darwin: /^\/(usr\/lib|System\/Library)\//,
  win32: new RegExp(`^(${WINDOWS_LIBRARIES})\\.dll$`, 'i'),
}
const UNIVERSAL_MACH_O = 'cafebabe'
/** The macOS installer has a universal binary. */
const USE_OFFICIAL =
  'For the platform files, unpack a .tar.gz or .zip of Node from nodejs.org, and pass ' +
  'its binary with --node.'

/**
 * Returns the binary to ship. If the user has chosen nothing and the running Node cannot be
 * shipped, it warns and returns undefined, so that the portable files are still built.
 */
export function selectNodeBinary(
  chosen: Readonly<Partial<Record<'node' | 'target' | 'node-license', string>>>,
  engine: string,
  running: Pick<NodeJS.Process, 'execPath' | 'platform' | 'arch'> = process,
): NodeBinary | undefined {
  const { node = running.execPath, target = `${running.platform}-${running.arch}` } = chosen
  const licensePath = chosen['node-license']
  try {
    return checkNodeBinary({ path: node, target, licensePath, engine })
  } catch (error) {
    const isChosen = (chosen.node ?? chosen.target ?? licensePath) !== undefined
    if (isChosen || !(error instanceof ReleaseFailure)) throw error
    console.error(`samsa: Building only the portable files. ${error.message}`)
    return undefined
  }
}

/** Throws ReleaseFailure if the binary cannot be shipped for the target. */
export function checkNodeBinary({
  path: given,
  target,
  licensePath,
  engine,
}: NodeChoice): NodeBinary {
  if (!TARGETS.includes(target)) {
    throw new ReleaseFailure(`Unknown target ${target}: expected one of ${TARGETS.join(', ')}.`)
  }
  if (!isFile(given)) throw new ReleaseFailure(`Cannot read ${given}: expected a Node binary.`)
  const file = realpathSync(given)
  const bytes = readFileSync(file)
  if (bytes.toString('hex', 0, 4) === UNIVERSAL_MACH_O) {
    throw new ReleaseFailure(
      `${given} is a universal binary for several processors. ${USE_OFFICIAL}`,
    )
  }
  const executable = inspectExecutable(bytes)
  if (executable === undefined) {
    throw new ReleaseFailure(`${given} is not an x64 or arm64 executable. ${USE_OFFICIAL}`)
  }
  const { platform, arch, libraries } = executable
  if (`${platform}-${arch}` !== target) {
    throw new ReleaseFailure(
      `${given} is built for ${platform}-${arch}, but the target is ${target}. Pass a matching ` +
        '--node and --target.',
    )
  }
  const foreign = libraries.filter((name) => !SYSTEM_LIBRARIES[platform].test(name))
  if (foreign.length > 0) {
    throw new ReleaseFailure(
      `${given} is linked to libraries that are not part of the system: ${foreign.join(', ')}. ` +
        USE_OFFICIAL,
    )
  }
  return {
    path: file,
    fileName: platform === 'win32' ? 'node.exe' : 'node',
    version: checkVersion(given, bytes, engine),
    licensePath: findLicense(file, licensePath),
    sha256: createHash('sha256').update(bytes).digest('hex'),
    target,
    wheelTag: wheelTagOf(executable),
  }
}

/** Finds the version without running the binary, in the URL of `process.release.sourceUrl`. */
function checkVersion(name: string, bytes: Buffer, engine: string): string {
  const prefix = 'nodejs.org/download/release/v'
  const at = bytes.indexOf(prefix)
  const after = at < 0 ? '' : bytes.toString('latin1', at + prefix.length, at + prefix.length + 20)
  const [version, major, minor] = /^(\d+)\.(\d+)\.\d+/.exec(after) ?? []
  if (version === undefined) {
    throw new ReleaseFailure(`${name} is not a release build of Node. ${USE_OFFICIAL}`)
  }
  const [minMajor = 0, minMinor = 0] = engine.replace('>=', '').split('.').map(Number)
  if ((Number(major) - minMajor || Number(minor) - minMinor) >= 0) return version
  throw new ReleaseFailure(`${name} is Node ${version}, but Samsa needs Node ${engine}.`)
}

function findLicense(binary: string, given: string | undefined): string {
  if (given !== undefined) {
    if (isFile(given)) return path.resolve(given)
    throw new ReleaseFailure(`Cannot read ${given}: expected Node's LICENSE file.`)
  }
  const usual = ['.', '..', '../share/doc/node', '../share/doc/nodejs']
  const found = usual
    .map((folder) => path.join(path.dirname(binary), folder, 'LICENSE'))
    .find((file) => isFile(file) && readFileSync(file, 'utf8').includes('Node.js'))
  if (found !== undefined) return found
  throw new ReleaseFailure(
    `Cannot find Node's LICENSE file near ${binary}. Pass its path with --node-license.`,
  )
}

function wheelTagOf({ platform, arch, oldestSystem }: Executable): string {
  const isX64 = arch === 'x64'
  if (platform === 'win32') return isX64 ? 'win_amd64' : 'win_arm64'
  if (platform === 'linux') {
    const [major, minor] = oldestSystem ?? [2, 17]
    return `manylinux_${major}_${Math.max(minor, 17)}_${isX64 ? 'x86_64' : 'aarch64'}`
  }
  // From macOS 11 on, pip accepts only tags with the minor version 0, so 13.5 becomes 14.0.
  const [major, minor] = oldestSystem ?? [11, 0]
  const version = major < 11 ? `${major}_${minor}` : `${minor > 0 ? major + 1 : major}_0`
  return `macosx_${version}_${isX64 ? 'x86_64' : 'arm64'}`
}

function isFile(file: string): boolean {
  return existsSync(file) && statSync(file).isFile()
}
