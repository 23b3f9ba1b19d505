// Runs the TypeScript examples of an installed Samsa, with only Node.js on the PATH.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, symlinkSync } from 'node:fs'
import { createServer } from 'node:net'
import path from 'node:path'
import { pageState } from '../../../examples/lib/checks.js'
import { stablePort } from '../../support/port.ts'
import { type Child, expectExit, type Project } from './project.ts'
import type { Step } from './smoke.ts'

const PORT_VARIABLES = [
  ...['KAFKA', 'CONSOLE', 'MQTT', 'PAGE'].map((name) => `${name}_PORT`),
  ...[0, 1, 2].flatMap((i) => [`KAFKA_PORT_${i}`, `CONTROLLER_PORT_${i}`]),
]

/** Returns the variables that keep an example off the usual ports. */
export async function freePorts(): Promise<Record<string, string>> {
  const ports: Record<string, string> = {}
  for (const variable of PORT_VARIABLES) ports[variable] = String(await stablePort())
  return ports
}

export function exampleSteps(project: Project): Step[] {
  const step = (name: string, title: string, use: (example: Child) => Promise<void>): Step => ({
    title: `example run ${name} ${title}, and leaves nothing behind`,
    skipReason: process.platform === 'win32' ? 'Node cannot send Ctrl-C on Windows' : undefined,
    run: () => runExample(project, name, use),
  })
  const printed = project.printed.bind(project)
  return [
    step('smart-meter', 'shows kWh and switches a meter', async (example) => {
      await printed(example, /meter 90296857 +0\.\d{3} kWh/)
      const url = await printed(example, /Open +(\S+)\n/)
      assert.match(await (await fetch(url)).text(), /<h1>Smart meters/)
      // The first visit starts the console's process, which must exit too.
      assert.match(await (await fetch(await printed(example, /Map +(\S+)\n/))).text(), /<html/)
      const command = { method: 'POST', body: 'meter=90296857&state=on' }
      const foreign = { ...command, headers: { origin: 'https://example.com' } }
      assert.equal((await fetch(`${url}/relay`, foreign)).status, 403)
      assert.equal((await fetch(`${url}/relay`, command)).status, 202)
      await project.eventually(async () => {
        const { meters } = await pageState(url)
        const switched = meters.filter(({ readings }) => readings.at(-1).relay)
        assert.equal(switched.map(({ name }) => name).join(), '90296857')
      })
      await example.interrupt()
    }),
    step('activity', 'counts its visitors', async (example) => {
      const url = await printed(example, /Open +(\S+)\n/)
      await project.eventually(async () => {
        if (example.isRunning()) assert.ok((await pageState(url)).total > 0)
      })
      await example.interrupt()
    }),
    step('three-brokers', 'loses no record', async (example) => {
      await expectExit(example, 0)
      assert.match(example.stdout(), /^0 lost, 0 duplicated, 0 out of order\.$/m)
    }),
    step('three-brokers', 'stops on Ctrl-C', async (example) => {
      await printed(example, /Created a topic/)
      await example.interrupt()
    }),
    {
      title: 'example copy writes a project with a tarball of this Samsa',
      async run() {
        await project.samsa(['example', 'copy', 'activity', 'my site'])
        const manifest = JSON.parse(readFileSync(project.path('my site', 'package.json'), 'utf8'))
        const [tarball] = readdirSync(project.path('my site', 'vendor'))
        assert.equal(manifest.dependencies.samsa, `file:vendor/${tarball}`)
      },
    },
  ]
}

async function runExample(project: Project, name: string, use: (example: Child) => Promise<void>) {
  const ports = await freePorts()
  const temporary = project.runtime.temporaryFolder ?? mkdtempSync(project.path('logs', 'tmp-'))
  const files = () =>
    [...readdirSync(project.directory), ...readdirSync(temporary)].filter((one) => one !== 'cache')
  const before = files()
  const env = { ...ports, ...isolation(project, temporary) }
  await use(project.spawnSamsa(['example', 'run', name], '', { env, isJob: true }))
  assert.deepEqual(files(), before)
  for (const port of Object.values(ports)) {
    await project.eventually(async () => {
      const server = createServer().listen(Number(port), '127.0.0.1')
      await once(server, 'listening')
      server.close()
    })
  }
}

function isolation(project: Project, temporary: string): Record<string, string> {
  // Wine has its own PATH, with only the folders of Windows.
  if (project.runtime.launcher.length > 0) return {}
  const bin = mkdtempSync(project.path('logs', 'bin-'))
  symlinkSync(process.execPath, path.join(bin, 'node'))
  return { PATH: bin, TMPDIR: temporary }
}
