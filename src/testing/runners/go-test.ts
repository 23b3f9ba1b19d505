// The probe for `go test`: a wrapper around each test binary, set with -exec in GOFLAGS. Only verbose
// output shows when a test starts. If the user has not asked for it, the wrapper turns it on and
// converts it back to the quiet form. -json in GOFLAGS would also change `go list` and `go env`.
//
// As a result, testing.Verbose() is true in the tests. -count=1 in GOFLAGS turns off the test
// cache.
import path from 'node:path'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { type Launch, unlessFileError } from './launch.ts'

/** Without this, a package whose files have not changed reports `(cached)` and does not run. */
export function disableGoCache(launch: Launch): void {
  launch.environment['GOFLAGS'] ||= storedFlags(launch)
  if (!hasFlag(launch, 'count')) launch.append('GOFLAGS', '-count=1')
}

export function installGoProbe(launch: Launch, scripts: string): void {
  const { node, folder, markExecutable } = launch.site
  // GOFLAGS has quotes but no escapes.
  if (hasFlag(launch, 'exec') || /['"]/.test(node + folder)) return
  const { GOTMPDIR, NODE_OPTIONS = '' } = launch.environment
  // The wrapper starts in each package's directory, where Node.js would not find a relative path.
  if (/[\s="]\.\.?[\\/]/.test(NODE_OPTIONS)) return
  const source = `require(${JSON.stringify(path.join(scripts, 'go-test.cjs'))})\n`
  const wrapper = launch.write('go-exec.cjs', `#!${node}\n${source}`)
  // Old versions of Go reject the quotes, so avoid them if the wrapper can be executed. GOTMPDIR
  // suggests that the temporary folder does not allow that.
  if (markExecutable === undefined || GOTMPDIR || /\s/.test(node + folder)) {
    return launch.append('GOFLAGS', `'-exec="${node}" "${wrapper}"'`)
  }
  markExecutable(wrapper)
  launch.append('GOFLAGS', `-exec=${wrapper}`)
}

function hasFlag({ environment }: Launch, name: string): boolean {
  return new RegExp(String.raw`(^|[\s'"])--?(test\.)?${name}=`).test(environment['GOFLAGS'] ?? '')
}

/** Returns the flags from `go env -w GOFLAGS=...`, which the variable would otherwise hide. */
function storedFlags({ site: { fs, environment } }: Launch): string | undefined {
  const { GOENV, APPDATA, XDG_CONFIG_HOME, HOME } = environment
  const folders = [
    APPDATA,
    HOME && path.join(HOME, 'Library', 'Application Support'),
    XDG_CONFIG_HOME || (HOME && path.join(HOME, '.config')),
  ]
  const files = GOENV ? [GOENV] : folders.flatMap((one) => (one ? path.join(one, 'go', 'env') : []))
  const text = files.map((file) => unlessFileError(() => readFile(fs, file)) ?? '').join('\n')
  return /^GOFLAGS=(.*)$/m.exec(text)?.[1]
}
