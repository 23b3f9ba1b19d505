// A Linux machine with nothing but the newest Node.js, npm and `sh`, for a user without root.
// Setting it up needs root.
import { cpSync, mkdirSync, symlinkSync } from 'node:fs'
import path from 'node:path'
import { runProgram, startProgram } from '../../support/program.ts'
import { download } from './downloads.ts'
import { registrySettings } from './npm.ts'
import type { Machine } from './readme.ts'

const NOBODY = '65534'
const IPV4_ONLY = `ip link set lo up
  for file in /proc/sys/net/ipv6/conf/*/disable_ipv6; do [ ! -e $file ] || echo 1 >$file; done
  echo ready; exec sleep infinity`

export async function bareMachine(directory: string): Promise<Machine> {
  if (process.getuid?.() !== 0) throw new Error('This place needs root, to switch to another user.')
  const [bin, home] = [path.join(directory, 'bin'), path.join(directory, 'Jürgen Doe')]
  mkdirSync(home, { recursive: true })
  // These are copies, because the user cannot read root's download cache.
  cpSync(process.execPath, path.join(bin, 'node'))
  cpSync(download('npm-12'), path.join(directory, 'npm'), { recursive: true })
  for (const name of ['npm', 'npx']) symlinkSync(`../npm/bin/${name}-cli.js`, path.join(bin, name))
  symlinkSync('/bin/sh', path.join(bin, 'sh'))

  const logFile = path.join(directory, 'network.log')
  const network = startProgram('unshare', ['--net', 'sh', '-ec', IPV4_ONLY], { logFile })
  await network.ready(/ready/, 60_000)
  const env = {
    PATH: `${bin}:${home}/.local/bin`,
    HOME: home,
    NO_COLOR: '1',
    ...registrySettings(),
  }
  return {
    runtime: { directory, launcher: [], run: ['node'], close: () => network.kill() },
    home,
    installOptions: ['--prefix', '~/.local'],
    beforeInstall: () => runProgram('chown', ['-R', `${NOBODY}:${NOBODY}`, home]),
    shell: (line, { isOnline, variables }) => [
      ...(isOnline ? [] : ['nsenter', `--net=/proc/${network.pid}/ns/net`]),
      ...`setpriv --reuid=${NOBODY} --regid=${NOBODY} --clear-groups env -i`.split(' '),
      ...Object.entries({ ...env, ...variables }).map((pair) => pair.join('=')),
      'sh',
      '-c',
      line,
    ],
  }
}
