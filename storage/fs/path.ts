// Paths of the FileSystem seam: '/' between names, on every platform. Knows no file system.

export function join(directory: string, name: string): string {
  return directory.endsWith('/') ? directory + name : `${directory}/${name}`
}

/** The directory a path is in: '.' for a bare name, '/' for what stands at the root. */
export function parentOf(path: string): string {
  const cut = path.lastIndexOf('/')
  if (cut < 0) return '.'
  return cut === 0 ? '/' : path.slice(0, cut)
}

/** Without the '/' and '.' that say nothing. Links and '..' are not followed. */
export function plainPath(path: string): string {
  const names = path.split('/').filter((name) => name !== '' && name !== '.')
  return path.startsWith('/') ? `/${names.join('/')}` : names.join('/') || '.'
}

/** As Java's getAbsolutePath, and plain. A path of Windows may begin with a drive. */
export function absolutePath(path: string, workingDirectory: string): string {
  return plainPath(/^([/\\]|[a-z]:)/i.test(path) ? path : join(workingDirectory, path))
}

/** As far as their spelling tells. */
export function isSamePath(one: string, other: string): boolean {
  return plainPath(one) === plainPath(other)
}

/** As far as their spelling tells. */
export function isInside(path: string, directory: string): boolean {
  return !isSamePath(path, directory) && plainPath(path).startsWith(join(plainPath(directory), ''))
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1)
}
