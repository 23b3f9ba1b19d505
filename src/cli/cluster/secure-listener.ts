// Carries the listener of `samsa start --secure` over to the nodes of a cluster, with its port,
// certificate and password, so that its clients need no change.
//
// Each node that is added later gets a secure listener on all interfaces, at its client port plus
// 200. A cluster does not renew the certificate when the machine's addresses change.
import path from 'node:path'
import type { FileSystem } from '../../../storage/fs/fs.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile } from '../../../storage/fs/whole-file.ts'
import { inspectDirectory, type Inspection } from '../../broker/lifecycle/inspect-directory.ts'
import { parseProperties } from '../../../base/properties.ts'
import { textOf } from '../../../base/file-text.ts'
import { JaasError, parseJaasConfig } from '../../security/jaas.ts'
import { type ClusterPlan, SECURE_LISTENER } from './plan.ts'

/**
 * Adds the --secure listener of the single broker in `directory` to the plan. Returns the plan
 * unchanged if the broker's last start had no --secure, if the client.properties that --secure
 * wrote is gone, or if --set chooses the listeners.
 */
export function withSecureListener(
  fs: FileSystem,
  directory: string,
  plan: ClusterPlan,
): ClusterPlan {
  const isChosen = plan.set.some((setting) =>
    /^\s*(listeners|listener\.security\.protocol\.map)\s*=/.test(setting),
  )
  const port = isChosen
    ? undefined
    : formerPort(inspectDirectory(fs, directory, undefined), plan.first, SECURE_LISTENER)
  if (port === undefined) return plan
  const secrets = `${path.resolve(directory)}-secure`
  const jaas = serverJaasConfig(fs, join(secrets, 'client.properties'))
  if (jaas === undefined) return plan
  const prefix = `listener.name.${SECURE_LISTENER.toLowerCase()}.`
  const set = [
    `listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,${SECURE_LISTENER}:SASL_SSL`,
    `${prefix}ssl.keystore.location=${join(secrets, 'broker.pem')}`,
    `${prefix}sasl.enabled.mechanisms=PLAIN`,
    `${prefix}plain.sasl.jaas.config=${jaas}`,
  ]
  return { ...plan, secure: { port, set } }
}

/** Returns the port with which the broker last registered this listener. */
export function formerPort(found: Inspection, id: number, listener: string): number | undefined {
  let port: number | undefined
  for (const { record } of found.records()) {
    if (record.name !== 'RegisterBrokerRecord' || record.value.brokerId !== id) continue
    port = record.value.endPoints.find(({ name }) => name === listener)?.port
  }
  return port
}

/**
 * Returns the broker's JAAS configuration that accepts the user and password in a client properties
 * file, or undefined if the file has no valid credentials.
 */
function serverJaasConfig(fs: FileSystem, clientFile: string): string | undefined {
  const properties = parseProperties(textOf(readFile(fs, clientFile) ?? Buffer.alloc(0)) ?? '')
  const text = properties.findLast(({ name }) => name === 'sasl.jaas.config')?.value
  if (text === undefined) return undefined
  try {
    const { className, options } = parseJaasConfig(text)
    const user = options.get('username')
    const password = options.get('password')
    if (user === undefined || password === undefined) return undefined
    return `${className} required user_${user}=${JSON.stringify(password)};`
  } catch (error) {
    if (error instanceof JaasError) return undefined
    throw error
  }
}
