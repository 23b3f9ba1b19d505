// Runs one container without a container engine. It has the image's file system, user and
// environment, and its own PID and network namespaces.
import { chmodSync, cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { programOutput, runProgram, startProgram } from '../../support/program.ts'
import type { Service } from './compose.ts'
import type { Image } from './image.ts'
import type { Networks, Side } from './networks.ts'

const START_MS = 60_000

export interface Container {
  line(pattern: RegExp): Promise<RegExpMatchArray>
  /** Writes an executable file into the container, as `docker cp` does. */
  write(file: string, text: string): Promise<void>
  /** Runs a shell command, such as a health check, in the container. Rejects if it fails. */
  run(command: string): Promise<void>
  /** Sends SIGTERM to the container's PID 1, and resolves with the exit code. */
  stop(): Promise<number | null>
  /** Resolves with the exit code. */
  readonly ended: Promise<number | null>
  /** Sends SIGKILL, as an engine does after its stop timeout. */
  kill(): Promise<number | null>
}

export function startContainer(
  image: Image,
  networks: Networks,
  service: Service,
  side: Side = 'broker',
): Container {
  const environment = [
    ...image.environment,
    'HOME=/home/node',
    ...Object.entries(service.environment).map(([name, value]) => `${name}=${value}`),
  ]
  const command = [service.entrypoint ?? image.entrypoint, service.command ?? image.command].flat()
  const root = image.root
  writeFileSync(path.join(root, 'etc', 'hosts'), networks.hosts('broker'))
  for (const { from, to } of service.mounts ?? []) mount(from, to, root)
  const inside = ['chroot', '--userspec=1000:1000', root, 'env', '-i', '-C', '/home/node']
  const enter = ['netns', 'exec', networks.name(side)]
  const mounts = [
    `mount -t proc proc ${root}/proc`,
    `mount --rbind /dev ${root}/dev`,
    `mount -t tmpfs shm ${root}/dev/shm`,
    ...(service.volumes ?? []).map((folder) => `mount -t tmpfs volume ${root}${folder}`),
    ...(service.binds ?? []).map(
      ({ from, to }) => `mkdir -p ${root}${to} && mount --bind ${from} ${root}${to}`,
    ),
  ].join(' && ')
  const isolate = ['unshare', '--mount', '--pid', '--fork', '--kill-child']
  // Use bash, because sh may drop environment variables that have a hyphen in their name.
  const shell = ['bash', '-c', `${mounts} && exec "$@"`, 'sh']
  const words = [...enter, ...isolate, ...shell, ...inside, ...environment, ...command]
  const program = startProgram('ip', words, { logFile: path.join(root, 'tmp', 'container.log') })
  /** Signals PID 1. When it exits, the kernel kills all other processes in the container. */
  const end = (signal: NodeJS.Signals): Promise<number | null> => {
    for (const first of childrenOf(program.pid)) process.kill(first, signal)
    return program.ended
  }
  return {
    line: (pattern) => program.line(pattern, START_MS),
    async write(file, text) {
      writeFileSync(path.join(root, file), text)
      chmodSync(path.join(root, file), 0o777)
    },
    async run(line) {
      // Like `docker exec`, it sees the processes and the mounts of the container.
      const namespaces = [
        '--target',
        String(childrenOf(program.pid)[0]),
        '--mount',
        '--pid',
        '--net',
      ]
      const check = [...namespaces, ...inside, ...environment, 'sh', '-c', line]
      await programOutput('nsenter', check, { timeoutMs: START_MS })
    },
    ended: program.ended,
    stop: () => end('SIGTERM'),
    kill: () => end('SIGKILL'),
  }
}

/** Emulates a mount by copying. Unlike with a real mount, changes do not reach the host. */
function mount(from: string, to: string, root: string): void {
  // Resolve the path in a chroot, because symbolic links point elsewhere outside the image.
  const folder = runProgram('chroot', [root, 'realpath', '-m', path.dirname(to)]).trim()
  mkdirSync(path.join(root, folder), { recursive: true })
  cpSync(from, path.join(root, folder, path.basename(to)), { recursive: true })
}

/** `unshare` forks once: its child is the first process of the container. */
function childrenOf(pid: number): number[] {
  const file = `/proc/${pid}/task/${pid}/children`
  const text = existsSync(file) ? readFileSync(file, 'utf8').trim() : ''
  return text === '' ? [] : text.split(/\s+/).map(Number)
}
