// Checks that clients authenticate over SASL_SSL with both Samsa and Apache Kafka, and that they
// report the same errors when either broker rejects them.
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import { systemClock } from '../../../../base/clock.ts'
import { ownCertificates } from '../../../../src/security/local-ca.ts'
import { unsecuredToken } from '../../../../src/security/jwt.ts'
import { hostPort, startApache } from '../../apache-kafka/apache.ts'
import type { Cluster } from '../../apache-kafka/cluster.ts'
import { stablePort } from '../../../support/port.ts'
import { programOutput } from '../../../support/program.ts'
import type { Check, Trial } from '../trial.ts'
import {
  type Mechanism,
  MECHANISMS,
  type Said,
  type SecurityClient,
  securityClients,
  type Settings,
} from './clients.ts'
import { checkPassedOn, PASSED_ON } from './passed-on.ts'
import { checkRotation, ROTATION } from './rotation.ts'
import { checkSignedTokens, SIGNED_TOKENS } from './signed-tokens.ts'

const NAMES = ['localhost', '127.0.0.1']
const YEAR_MS = 365 * 86_400_000
const MODULES = 'org.apache.kafka.common.security.'

interface Files {
  readonly broker: string
  readonly expired: string
  readonly ca: string
  readonly otherCa: string
  /** The CA certificate that signed the expired certificate. */
  readonly oldCa: string
}

interface Place {
  readonly name: string
  readonly good: string
  readonly expired: string
}

interface Case {
  readonly name: string
  readonly mechanism: Mechanism
  readonly changes: (place: Place, files: Files) => Partial<Settings>
  readonly isRejected: boolean
}

/** Users that each lack a permission, with their ACLs. */
const LACKING = {
  'make topics': { user: 'eve', acls: [] },
  write: { user: 'reader', acls: [['--operation=Create', '--operation=Read', '--topic=*']] },
  'be in groups': { user: 'writer', acls: [['--operation=All', '--topic=*']] },
} as const
const WITH_PASSWORD = ['alice', ...Object.values(LACKING).map(({ user }) => user)]

const CASES: readonly Case[] = [
  ...MECHANISMS.map((mechanism) => ({
    name: mechanism,
    mechanism,
    changes: () => ({}),
    isRejected: false,
  })),
  ...(['PLAIN', 'SCRAM-SHA-256'] as const).map((mechanism) => ({
    name: `a wrong password with ${mechanism}`,
    mechanism,
    changes: () => ({ password: 'wrong' }),
    isRejected: true,
  })),
  {
    name: 'an unknown authority',
    mechanism: 'PLAIN',
    changes: (_, { otherCa }) => ({ ca: otherCa }),
    isRejected: true,
  },
  {
    name: 'an expired certificate',
    mechanism: 'PLAIN',
    changes: ({ expired }, { oldCa }) => ({ bootstrap: expired, ca: oldCa }),
    isRejected: true,
  },
  ...(['make topics', 'write', 'be in groups'] as const).map((right) => ({
    name: `no right to ${right}`,
    mechanism: 'PLAIN' as const,
    changes: () => ({ user: LACKING[right].user }),
    isRejected: true,
  })),
]

export const security: Check = {
  name: 'security',
  about:
    'eight clients log in over SASL_SSL, and hear of what is wrong what Apache Kafka lets them hear',
  async run(trial) {
    const wanted = trial.settings.get('client')?.split(',')
    const clients = securityClients.filter(({ name }) => wanted?.includes(name) ?? true)
    const scenario = trial.settings.get('scenario') ?? ''
    const cases = CASES.filter(({ name }) => name.includes(scenario))
    if (PASSED_ON.includes(scenario)) await checkPassedOn(trial)
    if (ROTATION.includes(scenario)) await checkRotation(trial)
    if (SIGNED_TOKENS.includes(scenario)) await checkSignedTokens(trial)
    const others = [PASSED_ON, ROTATION, SIGNED_TOKENS]
    if (cases.length === 0 && others.some((name) => name.includes(scenario))) return
    const prepared = clients.map((client) => ({ client, play: client.prepare() }))
    const directory = trial.directory()
    const files = certificates(directory)
    const places = [await atSamsa(trial, files), await atApache(trial, files)]
    for (const { client, play } of prepared) {
      for (const each of cases) {
        const said: Said[] = []
        for (const place of places) {
          const file = path.join(directory, 'settings')
          said.push(await play(settingsOf(client, each, place, files), file))
        }
        const isRejected = each.isRejected || client.lacks?.[each.mechanism] !== undefined
        judge(trial, `${client.name}, ${each.name}`, isRejected, said as [Said, Said])
      }
    }
  },
}

function judge(
  trial: Trial,
  what: string,
  isRejected: boolean,
  [ours, apaches]: [Said, Said],
): void {
  const shown = ({ ...said }: Said): string =>
    'error' in said ? plain(said.error) : said.read.join()
  trial.equal(what, shown(ours), shown(apaches))
  // Also check the expected outcome, because both brokers could be wrong in the same way.
  trial.expect(
    `${what}: ${isRejected ? 'refused' : 'served'}`,
    'error' in ours === isRejected,
    ours,
  )
}

/** Masks the parts of an error message that vary between runs, such as ports and timestamps. */
function plain(text: string): string {
  return text
    .replaceAll(/'localhost', \d+/g, 'BROKER')
    .replaceAll(/(localhost|127\.0\.0\.1|\[?::1\]?):\d+/g, 'BROKER')
    .replaceAll(/\b\d{4}-\d\d-\d\dT[\d:.]+Z?/g, 'TIME')
    .replaceAll(/\|\d+\.\d{3}\|/g, '|TIME|')
    .replaceAll(/\bafter \d+ ?ms\b/g, 'after MS')
    .replaceAll(/0x[0-9a-f]+|\b[0-9A-F]{12,}\b/g, 'POINTER')
    .replaceAll(/\bin \d+(\.\d+)? ?(ms|s)\b/g, 'in a while')
}

function settingsOf(client: SecurityClient, each: Case, place: Place, files: Files): Settings {
  const id = `${client.name}-${each.name}`.replaceAll(/[^\w-]+/g, '-')
  return {
    bootstrap: place.good,
    mechanism: each.mechanism,
    user: 'alice',
    password: 'secret',
    token: unsecuredToken('alice', systemClock().now()),
    ca: files.ca,
    topic: id,
    group: id,
    ...each.changes(place, files),
  }
}

function certificates(directory: string): Files {
  const now = systemClock().now()
  const [fresh, other] = [ownCertificates(NAMES, now), ownCertificates(NAMES, now)]
  // The certificates are valid for ten years, so these have expired.
  const old = ownCertificates(NAMES, now - 11 * YEAR_MS)
  const write = (name: string, text: string): string => {
    const file = path.join(directory, name)
    writeFileSync(file, text)
    return file
  }
  return {
    broker: write('broker.pem', fresh.broker),
    expired: write('expired.pem', old.broker),
    ca: write('ca.pem', fresh.caCertificate),
    otherCa: write('other-ca.pem', other.caCertificate),
    oldCa: write('old-ca.pem', old.caCertificate),
  }
}

/** Returns the listener and security settings that both brokers use. */
function settings(files: Files, ports: { readonly good: number; readonly expired: number }) {
  const passwords = WITH_PASSWORD.map((user) => `user_${user}="secret"`).join(' ')
  const jaas = (mechanism: Mechanism): string =>
    ({
      PLAIN: `${MODULES}plain.PlainLoginModule required ${passwords};`,
      'SCRAM-SHA-256': `${MODULES}scram.ScramLoginModule required;`,
      'SCRAM-SHA-512': `${MODULES}scram.ScramLoginModule required;`,
      OAUTHBEARER: `${MODULES}oauthbearer.OAuthBearerLoginModule required;`,
    })[mechanism]
  const ofListener = (name: string, keystore: string): [string, string][] => [
    [`listener.name.${name}.ssl.keystore.type`, 'PEM'],
    [`listener.name.${name}.ssl.keystore.location`, keystore],
    ...MECHANISMS.map((mechanism): [string, string] => [
      `listener.name.${name}.${mechanism.toLowerCase()}.sasl.jaas.config`,
      jaas(mechanism),
    ]),
  ]
  return {
    listeners: `GOOD://localhost:${ports.good},EXPIRED://localhost:${ports.expired}`,
    protocols: 'GOOD:SASL_SSL,EXPIRED:SASL_SSL',
    config: {
      'sasl.enabled.mechanisms': MECHANISMS.join(','),
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS;User:alice',
      ...Object.fromEntries([
        ...ofListener('good', files.broker),
        ...ofListener('expired', files.expired),
      ]),
    },
  }
}

async function atSamsa(trial: Trial, files: Files): Promise<Place> {
  const ports = { good: await stablePort(), expired: await stablePort() }
  const { listeners, protocols, config } = settings(files, ports)
  const cluster = await trial.broker({
    config: {
      listeners: `PLAINTEXT://127.0.0.1:9092,${listeners}`,
      'listener.security.protocol.map': `PLAINTEXT:PLAINTEXT,${protocols}`,
      ...config,
    },
  })
  return placeOf(cluster, ports)
}

async function atApache(trial: Trial, files: Files): Promise<Place> {
  const ports = { good: await stablePort(), expired: await stablePort() }
  const { listeners, protocols, config } = settings(files, ports)
  const [port, controller] = [await stablePort(), await stablePort()]
  const plainListener = `PLAINTEXT://127.0.0.1:${port}`
  const cluster = await startApache({
    config: {
      'controller.quorum.voters': `1@127.0.0.1:${controller}`,
      listeners: `${plainListener},${listeners},CONTROLLER://127.0.0.1:${controller}`,
      'advertised.listeners': `${plainListener},${listeners}`,
      'listener.security.protocol.map': `CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,${protocols}`,
      ...config,
    },
  })
  trial.after(() => cluster.stop())
  return placeOf({ ...cluster, bootstrap: { host: '127.0.0.1', port } }, ports)
}

/** Creates the SCRAM credentials and the ACLs, and returns the broker's addresses. */
async function placeOf(
  { name, bootstrap }: Cluster,
  ports: { readonly good: number; readonly expired: number },
): Promise<Place> {
  const run = (tool: string, ...words: readonly string[]): Promise<string> => {
    const place = ['--bootstrap-server', hostPort(bootstrap)]
    return programOutput(process.execPath, ['bin/samsa', 'kafka', tool, ...place, ...words])
  }
  // An AlterUserScramCredentials request can alter each user only once.
  for (const mechanism of ['SCRAM-SHA-256', 'SCRAM-SHA-512']) {
    const alice = ['--entity-type', 'users', '--entity-name', 'alice']
    await run('configs', '--alter', ...alice, '--add-config', `${mechanism}=[password=secret]`)
  }
  for (const { user, acls } of Object.values(LACKING)) {
    for (const words of acls) await run('acls', '--add', `--allow-principal=User:${user}`, ...words)
  }
  return { name, good: `localhost:${ports.good}`, expired: `localhost:${ports.expired}` }
}
