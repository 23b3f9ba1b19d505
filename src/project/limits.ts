// samsa.yaml comes with a cloned repository, so it must not open a port beyond loopback, or make
// Samsa read or write outside the project. The functions of this file throw StartFailure if it
// would.
import { usageFailure } from '../../base/start-failure.ts'
import { codeOf } from '../../storage/fs/fs-error.ts'
import { isInside, isSamePath, join, parentOf } from '../../storage/fs/path.ts'
import { brokerKey, withoutListenerPrefix } from '../config/keys/index.ts'
import { isLoopback } from '../net/open-port.ts'
import { exists, PROJECT_FILE, type ProjectHost } from './folder.ts'

/** Whether the value of a configuration key is the path of a file or directory. */
export function isPathKey(name: string): boolean {
  return brokerKey(withoutListenerPrefix(name))?.holds === 'path'
}

/** Returns the value of a configuration key, with a path made relative to the working directory. */
export function confinedSetting(
  host: ProjectHost,
  folder: string,
  name: string,
  value: string,
): string {
  const { holds, notInFile } = brokerKey(withoutListenerPrefix(name)) ?? {}
  const onCommandLine = `--set ${name}=VALUE`
  if (typeof notInFile === 'string') throw usageFailure(notInFile)
  // The options of a login module can name key stores.
  if (notInFile || (holds === 'jaas' && value.includes('.location')))
    throw usageFailure(`${PROJECT_FILE} cannot set this key. Pass ${onCommandLine} to samsa start.`)
  if (holds === 'path') return confinedPath(host, folder, value.trim())
  if (holds === 'url') rejectRemoteUrl(value, onCommandLine)
  for (const listener of holds === 'listeners' ? value.split(',') : []) {
    const [, address] = /^\s*[\w-]+:\/\/(.*):\d+\s*$/.exec(listener) ?? []
    if (address === undefined) throw usageFailure('Expected NAME://HOST:PORT for each listener.')
    rejectRemoteHost(address, onCommandLine)
  }
  return value
}

/** Also rejects other text than an HTTP URL, such as the URL of a file or the origin `*`. */
export function rejectRemoteUrl(text: string, option: string): void {
  const url = URL.parse(text.trim())
  rejectRemoteHost(url?.protocol.startsWith('http') ? url.hostname : text, option)
}

/** `option` is the way to choose this host on the command line. */
export function rejectRemoteHost(host: string, option: string): void {
  if (isLoopback(host.replace(/^\[(.*)\]$/, '$1').toLowerCase())) return
  throw usageFailure(
    `${PROJECT_FILE} can use only a loopback address such as localhost, but this is ` +
      `${host === '' ? 'every address' : `'${host}'`}. Remove it from the file, and pass ` +
      `${option} to samsa start.`,
  )
}

/** Returns a path from the file, relative to the working directory. */
export function confinedPath(host: ProjectHost, folder: string, text: string): string {
  // Accept both separators, so that a file written on Windows works everywhere.
  const names = text.split(/[/\\]/).filter((name) => name !== '' && name !== '.')
  if (/^([/\\~]|[a-z]:|$)/i.test(text) || names.includes('..') || text.includes(',')) {
    throw usageFailure(
      `Invalid path '${text}': expected a relative path inside the project, without '..' or a ` +
        'comma. Pass any other path on the command line.',
    )
  }
  const path = names.reduce((parent, name) => join(parent, name), folder)
  let existing = path
  while (!exists(host, existing) && !isSamePath(existing, folder)) existing = parentOf(existing)
  rejectIfOutside(host, folder, existing)
  return path
}

/**
 * Checks a directory that the broker writes to, with its partitions: a repository can have links.
 */
export function rejectEscapingLinks(host: ProjectHost, folder: string, directory: string) {
  const { fs } = host
  const subfolders = (): string[] => fs.readdir(directory).map((name) => join(directory, name))
  if (!exists(host, directory)) return
  rejectIfOutside(host, folder, directory)
  for (const parent of [directory, ...listed(subfolders)]) {
    for (const name of listed(() => fs.linksIn?.(parent) ?? []))
      rejectIfOutside(host, folder, join(parent, name))
  }
}

/** Returns nothing for a file. The broker reports a directory that it cannot read. */
function listed(list: () => string[]): string[] {
  try {
    return list()
  } catch (error) {
    if (codeOf(error) === '') throw error
    return []
  }
}

function rejectIfOutside({ fs }: ProjectHost, folder: string, path: string): void {
  if (fs.realPath === undefined) return
  const project = fs.realPath(folder)
  let target: string
  try {
    target = fs.realPath(path)
  } catch (error) {
    if (codeOf(error) === '') throw error
    // Writing to a link whose target is missing creates the target.
    target = 'a missing file'
  }
  if (isInside(target, project) || isSamePath(target, project)) return
  throw usageFailure(
    `${path} is a link to ${target}, and ${PROJECT_FILE} can use only the project's own files. ` +
      'Remove the link, or pass the path on the command line.',
  )
}
