// Tests which signals the wrapper of a Go test binary passes on.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { symlinkSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { probeCommand } from '../../../src/testing/runners/probes.ts'
import { nodeFileSystem } from '../../../storage/fs/node-fs.ts'
import { temporaryFolder } from '../../cli/exercise/temporary-folder.ts'
import { skipWithout } from '../../support/platform.ts'

test.for(['SIGINT', 'SIGHUP'] as const)(
  'does not repeat %s, which the binary gets from the terminal',
  async (signal, context) => {
    skipWithout(context, 'signals')
    const [folder, node] = [temporaryFolder(), process.execPath]
    const site = { fs: nodeFileSystem(), root: folder, folder, node, command: ['go'] }
    const { environment: env } = probeCommand({ ...site, environment: {} }, { isEnabled: true })
    const binary = path.join(folder, 'shop.test')
    symlinkSync(node, binary)
    const script = "process.on('SIGQUIT', () => process.exit(7)).stdin.resume(); console.log()"
    const words = [path.join(folder, 'go-exec.cjs'), binary, '-e', script, '--', '-test.v']
    const wrapper = spawn(node, words, { env })
    await once(wrapper.stdout, 'data')
    wrapper.kill(signal)
    // go test sends this signal to the wrapper alone when a binary hangs.
    wrapper.kill('SIGQUIT')
    expect(await once(wrapper, 'exit')).toEqual([7, null])
  },
)
