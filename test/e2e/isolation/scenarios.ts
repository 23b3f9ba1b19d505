// The applications of the isolation check. Each runs on one broker and on three.
import type { INSTALLERS } from './clients.ts'

type ClientName = keyof typeof INSTALLERS
/** A group protocol, manual assignment, or the classic protocol with a transaction per record. */
type Mode = 'classic' | 'consumer' | 'share' | 'streams' | 'manual' | 'transactional'
/**
 * - `chain`: a second service reads the output of the first.
 * - `seeded`: the input topic has one seeded record in each partition, which the service skips.
 * - `bare`: the fixture has no seed, schema registry or MQTT port.
 */
type Variant = 'chain' | 'seeded' | 'bare'

export type Scenario = ReturnType<typeof scenario>

const APPLICATIONS: readonly [ClientName, Mode, Variant?][] = [
  ['kafkajs', 'classic', 'bare'],
  ['kafkajs', 'classic', 'seeded'],
  ['kafkajs', 'classic', 'chain'],
  ['kafkajs', 'transactional'],
  ['nestjs', 'classic'],
  ['confluent-js', 'classic'],
  ['confluent-js', 'consumer', 'bare'],
  ['confluent-python', 'classic', 'chain'],
  ['confluent-python', 'consumer', 'seeded'],
  ['confluent-python', 'manual'],
  ['confluent-python', 'transactional'],
  ['aiokafka', 'classic', 'bare'],
  ['aiokafka', 'manual'],
  ['java', 'classic'],
  ['java', 'consumer'],
  ['java', 'share'],
  ['java', 'streams'],
  ['java', 'manual', 'seeded'],
  ['java', 'transactional', 'bare'],
  ['franz-go', 'classic'],
  ['franz-go', 'manual', 'bare'],
]

export const SCENARIOS = [1, 3].flatMap((brokers) =>
  APPLICATIONS.map((application) => scenario(brokers, ...application)),
)

function scenario(brokers: number, client: ClientName, mode: Mode, variant?: Variant) {
  const input = variant === 'seeded' ? 'seeded-orders' : 'orders'
  const group = client === 'nestjs' ? 'billing-server' : 'billing'
  const services = [{ group, input, output: 'invoices' }]
  if (variant === 'chain') services.push({ group: 'mail', input: 'invoices', output: 'mails' })
  const commitsAtOnce =
    ['kafkajs', 'nestjs'].includes(client) || ['share', 'transactional'].includes(mode)
  return {
    name: [client, mode, variant, brokers].filter(Boolean).join('/'),
    client,
    mode,
    variant,
    brokers,
    input,
    services,
    /** librdkafka requires a group ID, and commits for it, even with manual assignment. */
    commits: mode !== 'manual' || client === 'confluent-python',
    commitIntervalMs: commitsAtOnce ? 0 : mode === 'streams' ? 30_000 : 5000,
    /** Whether an auto commit includes the record that the handler is still processing. */
    commitsAhead: !commitsAtOnce && ['confluent-python', 'aiokafka'].includes(client),
  }
}
