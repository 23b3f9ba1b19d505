// Changes the files or the options of a cluster between two starts.
import { appendFileSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { clusterPort, startCommand } from '../../security/running-command.ts'
import { fullTest } from '../../support/full-test.ts'
import { skipWithout } from '../../support/platform.ts'
import { samsaProcess, scratchDirectory } from '../../support/samsa-process.ts'

const start = (cwd: string, ...more: string[]) =>
  startCommand(['cluster', 'start', '--nodes=1', '--no-console', ...more], {
    cwd,
    ready: /ready after/,
  })

fullTest('remembers each setting, and does not overwrite an edit', async (context) => {
  skipWithout(context, 'signals')
  const cwd = scratchDirectory()
  const port = await clusterPort()
  const first = await start(
    cwd,
    `--port=${port}`,
    '--like=3.9',
    '--set=num.partitions=2',
    '--set=broker.rack=a',
  )
  await first.stop()
  appendFileSync(`${cwd}/samsa-cluster/node1.properties`, 'log.retention.ms=-1\n')
  await expect(start(cwd)).rejects.toThrow(/edits\s+of\s+log.retention.ms/)
  renameSync(`${cwd}/samsa-cluster`, `${cwd}/moved`)
  await start(cwd, '--data-dir=moved', '--set=log.retention.ms=-1', '--unset=broker.rack')
  expect(JSON.parse(readFileSync(`${cwd}/moved/cluster.json`, 'utf8')).set).toEqual([
    'num.partitions=2',
    'samsa.like=3.9',
    'log.retention.ms=-1',
  ])
})

fullTest('a removed voter stays removed, and does not count toward the quorum', async (context) => {
  skipWithout(context, 'signals')
  const cwd = scratchDirectory()
  const port = await clusterPort()
  const run = async (line: string) => (await samsaProcess(line.split(' '), { cwd })).out
  const quorum = `kafka metadata-quorum --bootstrap-server localhost:${port}`
  await start(cwd, `--port=${port}`)
  expect(await run('cluster add --voter')).toContain('now has 2 voters')
  const [, id] = /^2\s+(\S+)/m.exec(await run(`${quorum} describe --replication`))!
  await run(`${quorum} remove-controller --controller-id 2 --controller-directory-id=${id}`)
  await run('cluster restart 2')
  await run('cluster stop 2')
  const status = await run('cluster status')
  expect(status).toContain('Active controller: node 1')
  expect(status).not.toContain('No quorum')
})

fullTest('adding a voter keeps edits, and ties the cluster to its port', async (context) => {
  skipWithout(context, 'signals')
  const cwd = scratchDirectory()
  const port = await clusterPort()
  const first = await start(cwd, `--port=${port}`)
  appendFileSync(`${cwd}/samsa-cluster/node1.properties`, 'num.partitions=7\n')
  expect((await samsaProcess(['cluster', 'add', '--voter'], { cwd })).exitCode).toBe(0)
  expect(readFileSync(`${cwd}/samsa-cluster/node1.properties`, 'utf8')).toContain('partitions=7')
  await first.stop()
  await expect(start(cwd, `--port=${port + 1}`)).rejects.toThrow(`with --port ${port}.`)
  // Earlier releases saved the port of the failed start. The right port reaches the next check.
  const file = `${cwd}/samsa-cluster/cluster.json`
  writeFileSync(file, readFileSync(file, 'utf8').replace(`: ${port}`, `: ${port + 1}`))
  await expect(
    start(cwd, `--port=${port}`, '--unset=num.partitions', '--set=log.dirs=a,b'),
  ).rejects.toThrow('would share')
  expect(readFileSync(file, 'utf8')).not.toContain('log.dirs')
})

test("repeats a node's warning about a deleted partition in the terminal", async (context) => {
  skipWithout(context, 'signals')
  const cwd = scratchDirectory()
  const port = await clusterPort()
  const first = await start(cwd, `--port=${port}`)
  await samsaProcess(['produce', 'orders', '-b', `localhost:${port}`], { input: 'tea' })
  await first.stop()
  rmSync(`${cwd}/samsa-cluster/node1/orders-0`, { recursive: true })
  const second = await start(cwd)
  await second.stop()
  expect(second.printed()).toMatch(/Node 1:.*orders-0\s+is\s+missing/s)
})
