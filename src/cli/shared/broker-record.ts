// The record that says where the broker of a directory is or was, in the foreground and in the
// background alike. It outlives a killed broker, so only the control socket or the cluster ID
// proves that the broker runs. A damaged record counts as missing.
import { BROKER_RECORD, LAST_ADDRESS } from '../../../storage/directory/background-files.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, removeFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { isListening } from '../../net/open-port.ts'
import type { BrokerDetails, CommandContext } from './context.ts'
import type { PortOption } from '../../project/options.ts'

export type Ports = Readonly<Partial<Record<PortOption, number | undefined>>>

export interface BrokerRecord {
  readonly ports: Ports
  /** Whether commands in this folder never use the broker of a folder above it. */
  readonly isProject: boolean
  /** The address of the last background broker. While it is stopped, commands use no other. */
  readonly lastAddress?: string | undefined
  /** Present until the broker's clean stop. It is only shown, and never signalled. */
  readonly pid?: number | undefined
  /** The variables that configured the broker, until its clean stop or `samsa stop`. */
  readonly variableNames?: readonly string[] | undefined
  /** Present from the moment the broker is ready until its clean stop. */
  readonly running?: RecordedBroker | undefined
}

export interface RecordedBroker extends Pick<
  BrokerDetails,
  | 'bootstrapServers'
  | 'clusterId'
  | 'schemaRegistryUrl'
  | 'registryNeedsLogin'
  | 'mqttUrl'
  | 'restProxyUrl'
> {
  readonly hasSocket: boolean
}

/** The file may have come with a cloned repository, so it cannot name another machine. */
const LOCAL_ADDRESS = /^(?:\w+:\/\/)?(localhost|127\.0\.0\.1):(\d{1,5})$/

export function readRecord({ fs }: CommandContext, directory: string): BrokerRecord {
  try {
    const text = readFile(fs, join(directory, BROKER_RECORD))?.toString() ?? '{}'
    const { ports, isProject, lastAddress, pid, variableNames, running } = JSON.parse(
      text,
    ) as Partial<BrokerRecord>
    const ofOldFile = readFile(fs, join(directory, LAST_ADDRESS))?.toString()
    const isPort = (port: unknown) =>
      Number.isInteger(port) && Number(port) > 0 && Number(port) < 2 ** 16
    const urls = [
      running?.bootstrapServers ?? '',
      running?.schemaRegistryUrl,
      running?.mqttUrl,
      running?.restProxyUrl,
    ]
    return {
      ports: Object.fromEntries(Object.entries(ports ?? {}).filter(([, port]) => isPort(port))),
      isProject: isProject === true || ofOldFile !== undefined,
      lastAddress: ofOldFile || (typeof lastAddress === 'string' ? lastAddress : undefined),
      pid: Number.isInteger(pid) ? pid : undefined,
      variableNames: Array.isArray(variableNames) ? variableNames.map(String) : undefined,
      running: urls.every((url) => url === undefined || LOCAL_ADDRESS.test(url))
        ? running
        : undefined,
    }
  } catch {
    return { ports: {}, isProject: false }
  }
}

/** A failure is ignored, because it must not end the broker. */
export function writeRecord({ fs }: CommandContext, directory: string, record: BrokerRecord): void {
  try {
    writeFile(fs, join(directory, BROKER_RECORD), Buffer.from(`${JSON.stringify(record)}\n`))
    removeFile(fs, join(directory, LAST_ADDRESS))
  } catch (error) {
    if (codeOf(error) === '') throw error
  }
}

/**
 * Whether any program listens at the address. Only the cluster ID proves that it is this broker.
 */
export async function isAnswering({ bootstrapServers }: RecordedBroker): Promise<boolean> {
  const [, host, port] = LOCAL_ADDRESS.exec(bootstrapServers)!
  return Number(port) < 2 ** 16 && isListening({ host: host!, port: Number(port) })
}
