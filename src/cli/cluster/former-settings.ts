// A single broker loses its settings when it is converted into a cluster node, because they came
// from a file, the environment or the command line. This module infers what it can from the
// broker's metadata log and compares that with the node's settings.
import path from 'node:path'
import type { Clock } from '../../../base/clock.ts'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { inspectDirectory } from '../../broker/lifecycle/inspect-directory.ts'
import { type Environment, environmentEntries } from '../../config/environment.ts'
import { brokerKey, withoutListenerPrefix } from '../../config/keys/index.ts'
import { SECURITY_PROTOCOLS } from '../../config/listeners.ts'
import type { BrokerConfig } from '../../config/load.ts'
import { ADD_ON_NOTE } from './add-ons.ts'
import {
  type PreflightFinding,
  exposure,
  joinNames,
  note,
  obstacle,
  risk,
} from './hand-over/findings.ts'
import {
  addressText,
  clientAddress,
  type ClusterPlan,
  configOf,
  controllerAddress,
  dataDirectory,
} from './plan.ts'
import { retentionFindings } from './retention-check.ts'

/** The settings of the broker's last start, as far as the metadata log records them. */
interface FormerSettings {
  /** The security protocols of the client listeners. */
  readonly protocols: readonly string[]
  /** The listeners with TLS or SASL. */
  readonly secured: readonly {
    readonly name: string
    readonly port: number
    readonly protocol: string
  }[]
  readonly directories: number
  readonly hasAcls: boolean
}

/**
 * Reports the settings that the broker would lose. `directory` must still have the layout of a
 * single broker. Throws StartFailure.
 */
export function formerFindings(
  { fs, environment }: { readonly fs: FileSystem; readonly environment: Environment },
  directory: string,
  plan: ClusterPlan,
): PreflightFinding[] {
  const former = formerIn(fs, directory, plan.first)
  const config = configOf(plan, directory, plan.first)
  const findings = [
    ...listenerFindings(former, config, plan),
    ...authorizerFindings(former, config),
    ...variableFindings(environment, config),
  ]
  if (former.directories > config.logDirectories.length) {
    findings.push(
      obstacle(
        `The broker used ${former.directories} log directories, and the cluster node needs all ` +
          "of them. List them with --set log.dirs=DIR,DIR. In place of the broker's data " +
          `directory, write ${config.logDirectories[0]}, because the data will be moved there.`,
      ),
    )
  }
  const address = addressText(clientAddress(plan, plan.first))
  if (plan.secure !== undefined) {
    findings.push(
      note(
        'Clients can still connect to the TLS listener (from --secure) on port ' +
          `${plan.secure.port}, with the same certificate and password.`,
      ),
    )
  }
  return [
    ...findings,
    note(ADD_ON_NOTE),
    note(
      `The cluster node will listen on ${address} and use only the settings passed with ` +
        '--set. If you configured the broker with a properties file or environment variables, ' +
        'pass each of those settings again as --set KEY=VALUE.',
    ),
  ]
}

/** Checks the node's retention settings against the records of the broker, which are still stored
 * in `directory` itself. Throws StartFailure. */
export function formerRetentionFindings(
  machine: { readonly fs: FileSystem; readonly clock: Clock },
  directory: string,
  plan: ClusterPlan,
): PreflightFinding[] {
  const config = configOf(plan, directory, plan.first)
  const future = path.resolve(dataDirectory(directory, plan.first))
  const others = config.logDirectories.filter((each) => path.resolve(each) !== future)
  const logDirectories = [directory, ...others]
  return retentionFindings(machine, [{ config, metadataDirectory: directory, logDirectories }])
}

function formerIn(fs: FileSystem, directory: string, id: number): FormerSettings {
  const acls = new Set<string>()
  let last: Omit<FormerSettings, 'hasAcls'> = { protocols: [], secured: [], directories: 1 }
  for (const { record } of inspectDirectory(fs, directory, undefined).records()) {
    if (record.name === 'AccessControlEntryRecord') acls.add(record.value.id)
    else if (record.name === 'RemoveAccessControlEntryRecord') acls.delete(record.value.id)
    else if (record.name === 'RegisterBrokerRecord' && record.value.brokerId === id) {
      const { endPoints, logDirs } = record.value
      const protocols = endPoints.flatMap((one) => SECURITY_PROTOCOLS[one.securityProtocol] ?? [])
      const secured = endPoints.flatMap(({ name, port, securityProtocol }) => {
        const protocol = SECURITY_PROTOCOLS[securityProtocol] ?? 'PLAINTEXT'
        return protocol === 'PLAINTEXT' ? [] : { name, port, protocol }
      })
      last = { protocols: [...new Set(protocols)], secured, directories: logDirs.length }
    }
  }
  return { ...last, hasAcls: acls.size > 0 }
}

function listenerFindings(
  { protocols: before, secured }: FormerSettings,
  config: BrokerConfig,
  plan: ClusterPlan,
): PreflightFinding[] {
  const now: string[] = config.listeners.flatMap((one) => (one.isController ? [] : one.protocol))
  const lost = before.filter((protocol) => protocol !== 'PLAINTEXT' && !now.includes(protocol))
  const [first] = lost
  if (first === undefined) {
    const isExplicit = [...config.explicit.keys()].some((name) => name.endsWith('ssl.client.auth'))
    if (!before.includes('SSL') || isExplicit) return []
    return [
      exposure(
        'The broker may have required client certificates, and a cluster node does not ' +
          'inherit that setting. Pass --set ssl.client.auth=required to require them, or ' +
          '--set ssl.client.auth=none to accept clients without one.',
      ),
    ]
  }
  // If the broker also had a plain listener, that one must stay plain.
  const settings = before.includes('PLAINTEXT')
    ? additionalListeners(secured, plan)
    : `--set listener.security.protocol.map=PLAINTEXT:${first},CONTROLLER:${first}`
  const advice =
    `The broker would lose its ${joinNames(lost)} listeners when it becomes a cluster node. To ` +
    `keep them, pass the broker's TLS and SASL settings with --set, and add ${settings}`
  const isChosen = plan.set.some((setting) => /^\s*listeners\s*=/.test(setting))
  if (before.includes('PLAINTEXT') || isChosen) return [risk(`${advice}.`)]
  return [obstacle(`${advice}, or choose other listeners with --set listeners=LIST.`)]
}

/** The options that add the broker's secured listeners to the node's two plain ones. */
function additionalListeners(secured: FormerSettings['secured'], plan: ClusterPlan): string {
  const { host, port: clientPort } = clientAddress(plan, plan.first)
  const all = [
    { name: 'PLAINTEXT', protocol: 'PLAINTEXT', port: clientPort },
    { name: 'CONTROLLER', protocol: 'PLAINTEXT', port: controllerAddress(plan, plan.first).port },
    // The node needs these two names for its own listeners.
    ...secured.map((listener) => ({
      ...listener,
      name: listener.name.replace(/^(PLAINTEXT|CONTROLLER)$/, '$1_2'),
    })),
  ]
  const listeners = all.map(({ name, port }) => `${name}://${addressText({ host, port })}`)
  const protocols = all.map(({ name, protocol }) => `${name}:${protocol}`)
  return `--set listeners=${listeners.join(',')} --set listener.security.protocol.map=${protocols.join(',')}`
}

const AUTHORIZER = 'authorizer.class.name'

/** An explicitly empty authorizer.class.name means that the user wants no authorizer. */
function authorizerFindings(
  { hasAcls, protocols }: FormerSettings,
  config: BrokerConfig,
): PreflightFinding[] {
  if (config.explicit.has(AUTHORIZER)) return []
  const advice =
    'the node has no authorizer, so every client would have full access. ' +
    `Set ${AUTHORIZER} and super.users with --set. To continue without an authorizer, pass an ` +
    `empty value: --set ${AUTHORIZER}=`
  if (hasAcls) return [obstacle(`The broker has ACLs, but ${advice}`)]
  // An authorizer without ACLs admits only super users and leaves no trace in the metadata log.
  const knewAll = protocols.length > 0 && !protocols.includes('PLAINTEXT')
  return knewAll
    ? [
        exposure(
          `The broker may have used an authorizer that allowed only super users, but ${advice}`,
        ),
      ]
    : []
}

/**
 * Reports configuration in environment variables, because the broker may have been started with the
 * same environment.
 */
function variableFindings(environment: Environment, config: BrokerConfig): PreflightFinding[] {
  const unheard = environmentEntries(environment).filter(({ name }) => {
    const isKey = brokerKey(withoutListenerPrefix(name)) !== undefined
    return isKey && !name.startsWith('samsa.') && !config.explicit.has(name)
  })
  if (unheard.length === 0) return []
  const variables = unheard.map((one) => one.variable)
  const names = unheard.map((one) => one.name)
  return [
    risk(
      `Cluster nodes ignore these environment variables: ${joinNames(variables)}. Use --set ` +
        `KEY=VALUE instead to set ${joinNames(names)}.`,
    ),
  ]
}
