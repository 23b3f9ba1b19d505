// Tests which consoles and cluster registries require a password.
import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { fullTest } from '../support/full-test.ts'
import { skipWithout } from '../support/platform.ts'
import { scratchDirectory } from '../support/samsa-process.ts'
import { clusterPort, startCommand } from './running-command.ts'

const LOGIN =
  'org.apache.kafka.common.security.plain.PlainLoginModule required username=a password=b'
const SASL = [
  'listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
  'inter.broker.listener.name=PLAINTEXT',
  'sasl.enabled.mechanisms=PLAIN',
  'sasl.mechanism.inter.broker.protocol=PLAIN',
  `listener.name.plaintext.plain.sasl.jaas.config=${LOGIN} user_a=b;`,
].map((setting) => `--set=${setting}`)

async function statusOf(url: string, login?: string): Promise<number> {
  const headers = login === undefined ? {} : { authorization: `Basic ${btoa(login)}` }
  return (await fetch(url, { headers })).status
}

/** Returns the status of a request without the password, and of one with it. */
async function statuses(out: string, password = /^ *password +(\S+)/m.exec(out)?.[1]) {
  const url = `${/console +(\S+)/.exec(out)![1]}/`
  return [await statusOf(url), await statusOf(url, `:${password}`)]
}

async function startCluster(words: string[], options: { cwd?: string; env?: object }) {
  const port = await clusterPort()
  const all = ['cluster', 'start', '-n1', `-p${port}`, '--console-port=0', ...words]
  const { printed } = await startCommand(all, { ...options, ready: /Try it/ })
  return { printed: printed(), console: ['console', '-p0', `-blocalhost:${port}`] }
}

test('every console requires SAMSA_TOKEN if it is set', async (context) => {
  skipWithout(context, 'signals')
  const env = { SAMSA_TOKEN: 'secret' }
  const cluster = await startCluster([], { env })
  expect(cluster.printed).not.toMatch(/secret|ignore/)
  expect(await statuses(cluster.printed, 'secret')).toEqual([401, 200])
  expect(await statuses((await startCommand(cluster.console, { env })).out, 'secret')).toEqual([
    401, 200,
  ])
  const cwd = scratchDirectory()
  writeFileSync(`${cwd}/plain.properties`, 'samsa.console.read.only=true\n')
  const open = await startCommand([...cluster.console, '--command-config=plain.properties'], {
    cwd,
  })
  expect(await statuses(open.out)).toEqual([200, 200])
})

fullTest('a console or registry that holds credentials requires a password', async (context) => {
  skipWithout(context, 'signals')
  const cwd = scratchDirectory()
  const client = `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=${LOGIN};\n`
  writeFileSync(`${cwd}/a.properties`, client)
  const config = '--command-config=a.properties'
  const cluster = await startCluster([config, '--schema-registry-port=0', ...SASL], { cwd })
  expect(await statuses(cluster.printed)).toEqual([401, 200])
  const url = `${/Schema registry: (\S+)/.exec(cluster.printed)![1]}/subjects`
  const logins = [undefined, 'a:wrong', 'a:b']
  expect(await Promise.all(logins.map((login) => statusOf(url, login)))).toEqual([401, 401, 200])
  const { out } = await startCommand([...cluster.console, config], { cwd })
  expect(await statuses(out)).toEqual([401, 200])
})
