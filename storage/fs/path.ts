// Path functions for the FileSystem interface, which hide the syntax differences between platforms.
// They work on the string alone and resolve neither links nor '..'. Windows accepts '/' and '\' as
// separators, has drives and network shares, and ignores case. node:path is not used, because it
// does not exist in a browser and its `join` resolves '..'.

/** Browsers have no `process`. */
const HOST: NodeJS.Platform = typeof process === 'undefined' ? 'linux' : process.platform

/** A network share (\\server\share\, which also matches \\?\C:\), a drive, or a separator. */
const WINDOWS_ROOT = /^(?:[/\\]{2}[^/\\]+[/\\]+[^/\\]+[/\\]?|[a-z]:[/\\]?|[/\\])/i
/** Without a separator, a drive stands for the working directory on that drive. */
const BARE_DRIVE = /^[a-z]:$/i

/** Joins a directory and a name. On Windows the separator is '\' if `directory` contains one. */
export function join(directory: string, name: string, platform = HOST): string {
  const isComplete =
    isSeparator(directory.at(-1), platform) || (platform === 'win32' && BARE_DRIVE.test(directory))
  return isComplete ? directory + name : directory + separatorOf(directory, platform) + name
}

/** Returns the directory that contains `path`: '.' for a bare name. A root is its own parent. */
export function parentOf(path: string, platform = HOST): string {
  const trimmed = withoutTrailingSeparators(path, platform)
  const parent = trimmed.slice(0, startOfName(trimmed, platform))
  return withoutTrailingSeparators(parent, platform) || '.'
}

/** Returns the last component of `path`, or '' for a root. */
export function nameOf(path: string, platform = HOST): string {
  const trimmed = withoutTrailingSeparators(path, platform)
  return trimmed.slice(startOfName(trimmed, platform))
}

/** Returns the path's components after the root, omitting '.'. */
export function namesOf(path: string, platform = HOST): string[] {
  return path
    .slice(rootOf(path, platform).length)
    .split(platform === 'win32' ? /[/\\]/ : '/')
    .filter((name) => name !== '' && name !== '.')
}

/** Returns the prefix that anchors `path`, such as '/' or 'C:\', or '' for a relative path. */
export function rootOf(path: string, platform = HOST): string {
  if (platform === 'win32') return WINDOWS_ROOT.exec(path)?.[0] ?? ''
  return path.startsWith('/') ? '/' : ''
}

/** Removes trailing separators, except that of a root. */
export function withoutTrailingSeparators(path: string, platform = HOST): string {
  const rootLength = rootOf(path, platform).length
  let end = path.length
  while (end > rootLength && isSeparator(path[end - 1], platform)) end--
  return path.slice(0, end)
}

/** Removes redundant separators and '.', and uses one kind of separator throughout. */
export function plainPath(path: string, platform = HOST): string {
  const separator = separatorOf(path, platform)
  let root = rootOf(path, platform).replaceAll('/', separator)
  if (root.length > 2 && !root.endsWith(separator)) root += separator
  return root + namesOf(path, platform).join(separator) || '.'
}

/** Like Java's File.getAbsolutePath, followed by `plainPath`. */
export function absolutePath(path: string, workingDirectory: string, platform = HOST): string {
  const root = rootOf(path, platform)
  const workingRoot = rootOf(workingDirectory, platform)
  const isOnWorkingDrive =
    BARE_DRIVE.test(root) && workingRoot.toLowerCase().startsWith(root.toLowerCase())
  let base: string | undefined
  if (root === '' || isOnWorkingDrive) base = workingDirectory
  // On Windows, a path that starts with one separator is on the drive of the working directory.
  else if (root.length === 1 && workingRoot !== '') base = workingRoot
  const absolute = base === undefined ? path : join(base, path.slice(root.length), platform)
  return plainPath(absolute.replaceAll('/', separatorOf(workingDirectory, platform)), platform)
}

export function isSamePath(one: string, other: string, platform = HOST): boolean {
  return comparable(one, platform) === comparable(other, platform)
}

/** Whether `path` is below `directory`, at any depth. */
export function isInside(path: string, directory: string, platform = HOST): boolean {
  const inner = comparable(path, platform)
  const outer = comparable(directory, platform)
  return inner !== outer && inner.startsWith(join(outer, '', platform))
}

/** Whether the trailing components of `path` equal the relative path `end`. */
export function endsWithPath(path: string, end: string, platform = HOST): boolean {
  return comparable(path, platform).endsWith(`/${comparable(end, platform)}`)
}

/** Guesses the platform from an absolute path that another machine reported. */
export function platformOfPath(absolute: string): NodeJS.Platform {
  return /^([a-z]:|\\)/i.test(absolute) ? 'win32' : 'linux'
}

function comparable(path: string, platform: NodeJS.Platform): string {
  const plain = plainPath(path, platform)
  return platform === 'win32' ? plain.replaceAll('\\', '/').toLowerCase() : plain
}

function startOfName(path: string, platform: NodeJS.Platform): number {
  const backslash = platform === 'win32' ? path.lastIndexOf('\\') : -1
  return Math.max(path.lastIndexOf('/') + 1, backslash + 1, rootOf(path, platform).length)
}

function separatorOf(path: string, platform: NodeJS.Platform): string {
  return platform === 'win32' && path.includes('\\') ? '\\' : '/'
}

function isSeparator(character: string | undefined, platform: NodeJS.Platform): boolean {
  return character === '/' || (character === '\\' && platform === 'win32')
}
