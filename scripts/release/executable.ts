// Reads the target and the shared libraries of a 64-bit executable for Linux (ELF), macOS (Mach-O)
// or Windows (PE). Tools such as ldd and otool work only on the executable's own platform.

export interface Executable {
  readonly platform: 'linux' | 'darwin' | 'win32'
  readonly arch: 'x64' | 'arm64'
  /** The shared libraries that the loader needs, as the executable names them. */
  readonly libraries: readonly string[]
  /** The oldest glibc or macOS that can run it, as major and minor version. */
  readonly oldestSystem?: Version
}

type Version = readonly [major: number, minor: number]
type Architectures = Readonly<Record<number, Executable['arch']>>

/** Returns undefined for any other format or processor, and for a truncated file. */
export function inspectExecutable(file: Buffer): Executable | undefined {
  try {
    if (file.toString('latin1', 0, 6) === '\x7fELF\x02\x01') return inspectElf(file)
    if (file.readUInt32LE(0) === 0xfeedfacf) return inspectMachO(file)
    return file.toString('latin1', 0, 2) === 'MZ' ? inspectPe(file) : undefined
  } catch (error) {
    if (error instanceof RangeError) return undefined
    throw error
  }
}

const ELF_MACHINES: Architectures = { 62: 'x64', 183: 'arm64' }
const ELF = { PT_LOAD: 1, PT_DYNAMIC: 2, DT_NEEDED: 1, DT_STRTAB: 5, DT_STRSZ: 10 }

function inspectElf(file: Buffer): Executable | undefined {
  const arch = ELF_MACHINES[file.readUInt16LE(18)]
  if (arch === undefined) return undefined
  const u64 = (at: number): number => Number(file.readBigUInt64LE(at))
  const segments = table(u64(32), file.readUInt16LE(56), file.readUInt16LE(54)).map((at) => {
    return {
      type: file.readUInt32LE(at),
      offset: u64(at + 8),
      address: u64(at + 16),
      size: u64(at + 32),
    }
  })
  const dynamic = segments.find(({ type }) => type === ELF.PT_DYNAMIC)
  if (dynamic === undefined) return { platform: 'linux', arch, libraries: [] }
  const entries = table(dynamic.offset, dynamic.size / 16, 16)
  const valuesOf = (tag: number): number[] =>
    entries.filter((at) => u64(at) === tag).map((at) => u64(at + 8))
  const loaded = segments.filter(({ type }) => type === ELF.PT_LOAD)
  const strings = fileOffset(loaded, valuesOf(ELF.DT_STRTAB)[0] ?? -1)
  const libraries = valuesOf(ELF.DT_NEEDED).map((name) => stringAt(file, strings + name))
  // The string table also holds the versions of the imported symbols, such as GLIBC_2.28.
  const names = file.toString('latin1', strings, strings + (valuesOf(ELF.DT_STRSZ)[0] ?? 0))
  const minors = Array.from(names.matchAll(/\0GLIBC_2\.(\d+)/g), ([, minor]) => Number(minor))
  const newest = minors.reduce((a, b) => Math.max(a, b), 0)
  return { platform: 'linux', arch, libraries, ...(newest > 0 && { oldestSystem: [2, newest] }) }
}

const MACH_CPUS: Architectures = { 0x01000007: 'x64', 0x0100000c: 'arm64' }
/** LC_LOAD_DYLIB, LC_LOAD_WEAK_DYLIB, LC_REEXPORT_DYLIB, LC_LAZY_LOAD_DYLIB, LC_LOAD_UPWARD_DYLIB. */
const MACH_LIBRARY_COMMANDS = new Set([0xc, 0x80000018, 0x8000001f, 0x20, 0x80000023])
/** The position of the oldest macOS in LC_VERSION_MIN_MACOSX and LC_BUILD_VERSION. */
const MACH_VERSION_FIELDS: Readonly<Record<number, number>> = { 0x24: 8, 0x32: 12 }

function inspectMachO(file: Buffer): Executable | undefined {
  const arch = MACH_CPUS[file.readUInt32LE(4)]
  if (arch === undefined) return undefined
  const libraries: string[] = []
  let oldestSystem: Version | undefined
  for (let left = file.readUInt32LE(16), at = 32; left > 0; left--) {
    const command = file.readUInt32LE(at)
    if (MACH_LIBRARY_COMMANDS.has(command)) {
      libraries.push(stringAt(file, at + file.readUInt32LE(at + 8)))
    }
    const field = MACH_VERSION_FIELDS[command]
    if (field !== undefined) {
      oldestSystem = [file.readUInt16LE(at + field + 2), file.readUInt8(at + field + 1)]
    }
    at += file.readUInt32LE(at + 4)
  }
  return { platform: 'darwin', arch, libraries, ...(oldestSystem && { oldestSystem }) }
}

const PE_MACHINES: Architectures = { 0x8664: 'x64', 0xaa64: 'arm64' }

function inspectPe(file: Buffer): Executable | undefined {
  const header = file.readUInt32LE(0x3c)
  if (file.toString('latin1', header, header + 4) !== 'PE\0\0') return undefined
  const arch = PE_MACHINES[file.readUInt16LE(header + 4)]
  if (arch === undefined) return undefined
  const optionalHeader = header + 24
  const firstSection = optionalHeader + file.readUInt16LE(header + 20)
  const sections = table(firstSection, file.readUInt16LE(header + 6), 40).map((at) => ({
    address: file.readUInt32LE(at + 12),
    size: file.readUInt32LE(at + 16),
    offset: file.readUInt32LE(at + 20),
  }))
  const libraries: string[] = []
  // The import table has one 20-byte descriptor for each library, and ends with an empty one.
  for (let at = fileOffset(sections, file.readUInt32LE(optionalHeader + 120)); ; at += 20) {
    const name = file.readUInt32LE(at + 12)
    if (name === 0) return { platform: 'win32', arch, libraries }
    libraries.push(stringAt(file, fileOffset(sections, name)))
  }
}

/** Returns the positions of the entries of a table. */
function table(start: number, count: number, entryBytes: number): number[] {
  return Array.from({ length: count }, (_, i) => start + i * entryBytes)
}

interface Region {
  readonly address: number
  readonly size: number
  readonly offset: number
}

/** Converts an address in memory to a position in the file. Throws RangeError if there is none. */
function fileOffset(regions: readonly Region[], address: number): number {
  const found = regions.find((one) => one.address <= address && address < one.address + one.size)
  if (found === undefined) throw new RangeError(`Address ${address} is outside the file`)
  return found.offset + address - found.address
}

function stringAt(file: Buffer, start: number): string {
  const end = file.indexOf(0, start)
  if (end < 0) throw new RangeError(`The string at ${start} has no end`)
  return file.toString('latin1', start, end)
}
