// What a broker leaves on disk for other commands: its last ports, and its addresses for commands
// that cannot use the control socket. The file is only a hint, so a damaged one counts as missing.
import { BROKER_RECORD } from '../../../storage/directory/background-files.ts'
import { codeOf } from '../../../storage/fs/fs-error.ts'
import { join } from '../../../storage/fs/path.ts'
import { readFile, writeFile } from '../../../storage/fs/whole-file.ts'
import { isListening } from '../../net/open-port.ts'
import type { BrokerDetails, CommandContext } from './context.ts'
import type { PortOption } from '../../project/options.ts'

export type Ports = Readonly<Partial<Record<PortOption, number | undefined>>>

export interface BrokerRecord {
  readonly ports: Ports
  /** Present from the broker's start until its clean stop. */
  readonly running?: RecordedBroker | undefined
}

export interface RecordedBroker extends Pick<
  BrokerDetails,
  'bootstrapServers' | 'clusterId' | 'schemaRegistryUrl' | 'mqttUrl'
> {
  readonly hasSocket: boolean
}

/** The file may have come with a cloned repository, so it cannot name another machine. */
const LOCAL_ADDRESS = /^(?:\w+:\/\/)?(localhost|127\.0\.0\.1):(\d{1,5})$/

export function readRecord({ fs }: CommandContext, directory: string): BrokerRecord {
  try {
    const text = readFile(fs, join(directory, BROKER_RECORD))?.toString() ?? '{}'
    const { ports, running } = JSON.parse(text) as Partial<BrokerRecord>
    const isPort = (port: unknown) =>
      Number.isInteger(port) && Number(port) > 0 && Number(port) < 2 ** 16
    const urls = [running?.bootstrapServers ?? '', running?.schemaRegistryUrl, running?.mqttUrl]
    return {
      ports: Object.fromEntries(Object.entries(ports ?? {}).filter(([, port]) => isPort(port))),
      running: urls.every((url) => url === undefined || LOCAL_ADDRESS.test(url))
        ? running
        : undefined,
    }
  } catch {
    return { ports: {} }
  }
}

/** A failure is ignored, because it must not end the broker. */
export function writeRecord({ fs }: CommandContext, directory: string, record: BrokerRecord): void {
  try {
    writeFile(fs, join(directory, BROKER_RECORD), Buffer.from(`${JSON.stringify(record)}\n`))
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
