// Takes the directory away from a real `samsa cluster start`.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { clusterPort } from '../../security/running-command.ts'
import { fullTest, sampledTest } from '../../support/full-test.ts'
import { skipWithout } from '../../support/platform.ts'
import { samsaProcess, samsaProgram, scratchDirectory } from '../../support/samsa-process.ts'

const CHANGES: Record<string, (project: string) => void> = {
  removed(project) {
    // The rename makes the removal atomic for the running node.
    renameSync(`${project}/samsa-cluster`, `${project}/old`)
    rmSync(`${project}/old`, { recursive: true })
  },
  'renamed with its project': (project) => renameSync(project, `${project}-renamed`),
  replaced(project) {
    renameSync(`${project}/samsa-cluster`, `${project}/old`)
    mkdirSync(`${project}/samsa-cluster`)
  },
}

async function startCluster(cwd: string, ...more: string[]) {
  const words = ['cluster', 'start', '--nodes=1', '--no-console', `--port=${await clusterPort()}`]
  const launcher = spawn(process.execPath, [await samsaProgram(), ...words, ...more], { cwd })
  onTestFinished(() => void launcher.kill())
  const closed = once(launcher, 'close')
  const output = { out: '', error: '' }
  launcher.stdout.on('data', (text) => (output.out += text))
  launcher.stderr.on('data', (text) => (output.error += text))
  const printed = (part: string) =>
    Promise.race([
      new Promise<void>((resolve) => {
        launcher.stdout.on('data', () => output.out.includes(part) && resolve())
      }),
      closed.then(() => expect.fail(output.error)),
    ])
  await printed('is ready')
  return { launcher, closed, output, printed }
}

sampledTest(3).for(Object.keys(CHANGES))(
  'exits with one line if its directory is %s',
  async (name, context) => {
    skipWithout(context, 'signals')
    const cwd = `${scratchDirectory()}/project`
    mkdirSync(cwd)
    const { closed, output } = await startCluster(cwd)
    CHANGES[name]!(cwd)
    expect(await closed).toEqual([1, null])
    expect(output.error).toMatch(
      /^samsa: Stopping the cluster, because the directory .* was removed, .*\n$/,
    )
    expect(output.out).not.toContain('cluster restart')
  },
)

fullTest('keeps running while its directory is only inaccessible', async (context) => {
  skipWithout(context, 'signals')
  const cwd = scratchDirectory()
  mkdirSync(`${cwd}/project`)
  const pointLinkTo = (target: string): void => {
    symlinkSync(target, `${cwd}/next`)
    renameSync(`${cwd}/next`, `${cwd}/link`)
  }
  pointLinkTo('project')
  const { launcher, closed, printed } = await startCluster(cwd, '--data-dir=link/cluster')
  const pid = parseInt(readFileSync(`${cwd}/link/cluster/node1.pid`, 'utf8'))
  // Unlike a missing permission, ELOOP also applies to root.
  pointLinkTo('link')
  // The launcher checks its directory when a node exits.
  process.kill(pid, 'SIGKILL')
  await printed('Node 1 exited')
  pointLinkTo('project')
  launcher.kill()
  expect(await closed).toEqual([0, null])
})

fullTest('waits for its directory to return while all nodes are stopped', async (context) => {
  skipWithout(context, 'signals')
  const cwd = scratchDirectory()
  const { launcher } = await startCluster(cwd)
  await samsaProcess(['cluster', 'stop', '1'], { cwd })
  renameSync(`${cwd}/samsa-cluster`, `${cwd}/away`)
  await once(launcher.stderr, 'data')
  renameSync(`${cwd}/away`, `${cwd}/samsa-cluster`)
  expect((await samsaProcess(['cluster', 'restart', '1'], { cwd })).out).toContain('running again')
  await samsaProcess(['cluster', 'stop'], { cwd })
})

test.runIf(process.platform === 'linux')('does not wait for a deleted directory', async () => {
  const cwd = scratchDirectory()
  const { launcher, closed, output } = await startCluster(cwd)
  await samsaProcess(['cluster', 'stop', '1'], { cwd })
  // The launcher must not see the removal half done.
  launcher.kill('SIGSTOP')
  rmSync(`${cwd}/samsa-cluster`, { recursive: true })
  launcher.kill('SIGCONT')
  expect(await closed).toEqual([1, null])
  expect(output.error).not.toContain('within a minute')
})

fullTest('does not wait for a directory that was emptied in its place', async (context) => {
  skipWithout(context, 'signals')
  const cwd = scratchDirectory()
  const { closed, output } = await startCluster(cwd)
  await samsaProcess(['cluster', 'stop', '1'], { cwd })
  for (const name of readdirSync(`${cwd}/samsa-cluster`)) {
    rmSync(`${cwd}/samsa-cluster/${name}`, { recursive: true, force: true })
  }
  expect(await closed).toEqual([1, null])
  expect(output.error).not.toContain('within a minute')
})
