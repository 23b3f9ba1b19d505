// How kcat, rpk, kafkactl, Docker and Apache Kafka's scripts spell the everyday jobs, and what
// Samsa calls them. The table only explains a command that has failed. It makes no spelling valid.
import { SOME_FILE } from '../../client/printed-command.ts'
import { toDottedKey } from '../../config/environment.ts'
import { brokerKey } from '../../config/keys/index.ts'
import { isLikeFile, WORD_SEPARATOR } from '../shared/misplaced-words.ts'
import type { Draft, Job, OptionSpelling } from './job.ts'

const ANY = /^(.*)$/s
const NUMBER = /^(\d+)$/
const NAME = /^(\w[\w.-]*)$/
const PAIR = /^([^=]+=.*)$/s
const EPOCH_SECONDS = /^(\d{10})$/
const IMAGE = /^([\w.-]+\/)*(samsa|(cp-)?kafka(-native)?|redpanda|confluent-local)(:[\w.-]+)?$/
const CONTAINER = new RegExp(`${IMAGE.source}|^([\\w-]+[_-])?(samsa|kafka|broker|redpanda)[\\w-]*$`)

/** A row for an option without a value. */
const flag = (names: string, to = ''): OptionSpelling => ({ names, to })
const valued = (names: string, value: RegExp, to: NonNullable<OptionSpelling['to']>) => ({
  names,
  value,
  to,
})
/** A row for an option that has no certain equivalent. */
const explained = (names: string, note: string, value?: RegExp): OptionSpelling => ({
  names,
  note,
  ...(value && { value }),
})

const CREDENTIALS = {
  mark: 'credentials',
  to: `--command-config ${SOME_FILE}`,
  note:
    `Put the TLS and SASL settings into ${SOME_FILE}, a Java client properties file with ` +
    'keys such as security.protocol and sasl.jaas.config.',
} as const
const PROPERTY = '-X --config-opt --command-property --consumer-property --producer-property'

/** The options of every command that connects to a broker. The command's own options go first. */
export const CONNECTION: readonly OptionSpelling[] = [
  valued(
    '-b --brokers --broker --broker-list --bootstrap --bootstrap-servers --server --servers',
    ANY,
    '--bootstrap-server $1',
  ),
  valued(PROPERTY, /^(?:brokers|bootstrap\.servers)=(.*)$/, '--bootstrap-server $1'),
  { names: PROPERTY, value: /^(sasl|ssl|tls|security)\.|^(user|pass)=/, ...CREDENTIALS },
  {
    names:
      '--user --username --password --sasl-username --sasl-password --sasl-mechanism ' +
      '--tls-cert --tls-key --tls-truststore',
    value: ANY,
    ...CREDENTIALS,
  },
  { names: '--tls-enabled --tls', ...CREDENTIALS },
  valued('--consumer.config --producer.config', ANY, '--command-config $1'),
  explained(
    `${PROPERTY} -F --config-file`,
    'Samsa reads TLS and SASL settings from a Java client properties file, with --command-config.',
    ANY,
  ),
  explained(
    '--zookeeper --context --profile --host --port',
    'Name the broker with --bootstrap-server HOST:PORT.',
    ANY,
  ),
  flag('-q --quiet -v --verbose'),
]

const TOPIC = valued('-t --topic --name', NAME, '$1')
const JSON_OUTPUT = valued('-o --output --format', /^json$/, '--json')
const TEXT_OUTPUT = valued('-o --output --format', /^(wide|compact|text)$/, '')
const NO_JSON = 'This command prints only text.'
const TEXT_ONLY: readonly OptionSpelling[] = [
  TEXT_OUTPUT,
  { ...valued('-o --output --format', /^(json|yaml)$/, ''), note: NO_JSON },
  { ...flag('-J --json'), note: NO_JSON },
]
const TOPIC_PATTERN = explained('-r --regex', "'samsa kafka topics' takes a pattern in --topic.")
const TOPIC_SETTINGS: readonly OptionSpelling[] = [
  TOPIC,
  valued('-p --partition --num-partitions', NUMBER, '--partitions $1'),
  valued('-c --topic-config -s --set', PAIR, '--config $1'),
]

const PRODUCE: readonly OptionSpelling[] = [
  TOPIC,
  valued('-p', /^-1$/, ''),
  valued('-p', NUMBER, '--partition $1'),
  { ...valued('-k', WORD_SEPARATOR, (key) => ['--key', key]), isAmbiguous: true },
  valued('-K -S --key-delimiter', /^(\\t|[^\\]+)$/, '--key-separator $1'),
  { ...valued('--separator', ANY, '--key-separator $1'), unless: '--format' },
  valued('-H --header', /^([^=:]+):([^=]*)$/, '--header $1=$2'),
  valued('-z --compression-codec', NAME, '--compression $1'),
  valued('-v --value -m --message', /^([^-].*)$/s, '| $1'),
  valued('-f --format', /^%v(\\n)?$/, ''),
  valued('-f --format', /^%k(\\t|[^%{\\]+)%v(?:\\n)?$/, '--key-separator $1'),
  valued('-l -f --file', /^([^%]+)$/, '< $1'),
  valued('--request-required-acks', ANY, '--acks $1'),
  valued('--required-acks', /^WaitForAll$/, '--acks all'),
  valued('--required-acks', /^WaitForLocal$/, '--acks 1'),
  valued('--required-acks', /^NoResponse$/, '--acks 0'),
  valued(PROPERTY, /^acks=(.*)$/, '--acks $1'),
  { ...flag('--parse-key'), mark: 'keys' },
  { ...valued('--property --reader-property', /^parse\.key=true$/, ''), mark: 'keys' },
  valued('--property --reader-property', /^key\.separator=(.+)$/s, '--key-separator $1'),
  flag('-P --silent --sync --allow-auto-topic-creation'),
  explained(
    '-Z --tombstone --null-value',
    'For a tombstone, pass --json and send a line such as {"key":"a","value":null}.',
  ),
  explained('-D -L --lineSeparator', 'Each line of the input is one record.', ANY),
  explained(
    '-c -n --count',
    'Each line of the input is one record. To generate records from a schema, pass --generate N.',
    NUMBER,
  ),
  explained('--input-format', 'For JSON records, pass --json. For CSV, pass --format table.', ANY),
]

// These layouts have only placeholders that Samsa has too. In rpk, %T is a length.
const RPK_LAYOUT = /^(?=.*%[vVd])(?:[^%]|%[vVdktpoK%](?!\{))*$/s
const KCAT_LAYOUT = /^(?=.*%)((?:[^%]|%[sSktpoKTh%](?!\{))*)$/s
const OTHER_LAYOUT = 'Pass --format with the placeholders of kcat -f, such as %k and %s.'
const OFFSET = '-o --offset'
const FORMATTER = '--property --formatter-property'
const CONSUME: readonly OptionSpelling[] = [
  TOPIC,
  valued('--topics', /^[\w.,-]+$/, (topics) => topics.split(',')),
  { ...flag('-b', '--from-beginning'), isBare: true },
  flag('--beginning --from-start --earliest --oldest', '--from-beginning'),
  valued(`${OFFSET} --from`, /^(beginning|start|oldest|earliest)$/, '--from-beginning'),
  { ...valued(OFFSET, /^(end|newest|latest)$/, ''), mark: 'from-end' },
  { ...valued(OFFSET, /^:end$/, '--from-beginning'), mark: 'exit' },
  { ...valued(OFFSET, /^(\d+):end$/, '--offset $1'), mark: 'exit' },
  valued(OFFSET, /^stored$/, ''),
  valued(OFFSET, /^-(\d+)$/, '--last $1'),
  valued(OFFSET, /^@(\d{10})$/, '--since $1000'),
  valued(OFFSET, /^s?@(\d{13}|-\d+[smh]|\d{4}-\d\d-\d\d)$/, '--since $1'),
  valued('-o', NUMBER, '--offset $1'),
  valued(OFFSET, /^(\d+)=(\d+)$/, (pair) => {
    const [partition = '', offset = ''] = pair.split('=')
    return ['--partition', partition, '--offset', offset]
  }),
  valued(PROPERTY, /^auto\.offset\.reset=(earliest|smallest|beginning)$/, '--from-beginning'),
  valued('--from-timestamp', ANY, '--since $1'),
  { ...valued('--tail', NUMBER, '--last $1'), mark: 'exit' },
  explained('--tail', 'Pass --last N for the last records, or --follow to wait for new ones.'),
  valued('-c --num --max-messages --count --limit', NUMBER, '--max $1'),
  { ...flag('-e --exit --no-follow'), mark: 'exit' },
  valued('-p --partitions', NUMBER, '--partition $1'),
  valued('-G --group-id --consumer-group', ANY, '--group $1'),
  valued(PROPERTY, /^group\.id=(.+)$/, '--group $1'),
  valued('--include --whitelist', ANY, (pattern) => ['--regex', pattern]),
  valued('-o --output -f --format', /^json$/, '--json'),
  valued('-f --format', RPK_LAYOUT, fromRpkLayout),
  valued('-f', KCAT_LAYOUT, '--format $1'),
  explained('-f', OTHER_LAYOUT, /%/),
  explained('--format', OTHER_LAYOUT, /%[vVd]|%.\{/),
  valued('-K --separator', /^(\\t|[^\\]+)$/, '--key-separator $1'),
  valued('-s', /^(\W+)$/, '--key-separator $1'),
  { ...flag('-k'), isBare: true, mark: 'keys' },
  { ...flag('--print-keys --print-key --keys --key'), mark: 'keys' },
  { ...valued(FORMATTER, /^print\.key=true$/, ''), mark: 'keys' },
  valued(FORMATTER, /^key\.separator=(.+)$/s, '--key-separator $1'),
  valued(FORMATTER, /^print\.(timestamp|partition|offset|headers)=true$/, '--json'),
  flag('-J -O --print-headers --print-timestamps --print-partitions --print-all', '--json'),
  flag('--headers --pretty-print --meta-only', '--json'),
  { ...flag('-t', '--json'), isBare: true },
  flag('--read-committed', '--committed'),
  valued('-i --isolation-level', /^read_?committed$/i, '--committed'),
  valued('-i --isolation-level', /^read_?uncommitted$/i, ''),
  valued(PROPERTY, /^isolation\.level=read_committed$/, '--committed'),
  valued('--proto-file --protoset-file', ANY, '--value-schema $1'),
  valued('--value-proto-type', ANY, '--value-message $1'),
  flag('-C -u'),
  explained(OFFSET, 'Start with --from-beginning, --offset N, --last N or --since TIME.', /\D/),
  explained('-o --output', 'Select the output with --json or --format TEMPLATE.', ANY),
  explained('-s', 'To decode records, pass --schema-registry URL.', ANY),
  explained('-p --partitions', 'Pass one partition to --partition, or omit it to read all.', /,/),
  explained('--until --to-timestamp', 'End with --max N, or select by time with --filter.', ANY),
  explained('--timeout', 'With --from-beginning or --last N, the command exits at the end.', ANY),
  explained('--use-schema-registry', 'To decode records, pass --schema-registry URL.'),
  explained('--filter-key --filter-value --filter-header', 'Search with --filter.', ANY),
]

/** rpk has other placeholders than kcat for the value, its length and the timestamp. */
function fromRpkLayout(layout: string): readonly string[] {
  const names: Readonly<Record<string, string>> = { '%v': '%s', '%V': '%S', '%d': '%T' }
  return ['--format', layout.replaceAll(/%./g, (found) => names[found] ?? found)]
}

function finishProduce(draft: Draft): void {
  const [, argument = ''] = draft.operands
  if (draft.operands.length === 2 && draft.input === undefined && !draft.has('--generate')) {
    draft.operands.pop()
    draft.input = [isLikeFile(argument) ? '<' : '|', argument]
    // The command's own error has the right command too, but without the other options.
    draft.isForeign ||= draft.options.some(([name]) => !/^--(bootstrap|command)-/.test(name))
  }
  const isJsonFile = draft.input?.[0] === '<' && /\.json$/i.test(draft.input[1])
  if (isJsonFile && !draft.has('--format', '--json', '--key-separator'))
    draft.add('--format', 'values')
  if (draft.marks.has('keys') && !draft.has('--key-separator')) draft.add('--key-separator', 'tab')
  if (draft.has('--key') && draft.has('--key-separator')) draft.isCertain = false
}

/** Without -l, kcat sends each file that it names as one record. */
function finishKcatProduce(draft: Draft): void {
  if (draft.operands.length <= 1) return finishProduce(draft)
  draft.isCertain = false
  draft.notes.add(
    'Write the records to standard input. Each line is one record, or with --format values, each ' +
      'JSON value.',
  )
}

const STARTS = ['--from-beginning', '--offset', '--last', '--since']

/** In kafkactl, -b takes no value, so the topic may follow it. */
function isNameAsAddress([name, value = '']: Draft['options'][number]): boolean {
  return name === '--bootstrap-server' && /^(?!localhost$)[\w-]+$/.test(value)
}

function finishConsume(draft: Draft): void {
  const { marks } = draft
  if (marks.has('keys') && !draft.has('--key-separator')) draft.add('--key-separator', 'tab')
  if (draft.has('--json', '--format')) draft.remove('--key-separator')
  if (draft.has('--json') && draft.has('--format')) draft.isCertain = false
  if (draft.operands.length === 0 && draft.options.some(isNameAsAddress)) {
    draft.isForeign = true
    draft.notes.add(
      '-b takes the address of the broker. To read all records, pass --from-beginning.',
    )
  }
  if (draft.has('--last')) draft.remove('--from-beginning')
  if (marks.has('exit') && !draft.has(...STARTS)) {
    if (marks.has('from-end')) draft.isCertain = false
    else draft.add('--from-beginning')
  }
  if (draft.has('--group') && draft.has('--offset', '--last', '--partition')) {
    draft.isCertain = false
    draft.notes.add("A group resumes from its offsets. 'samsa groups reset' changes them.")
  }
}

/** kcat and rpk start at the oldest record, and wait for new ones. */
function finishConsumeFromStart(draft: Draft): void {
  if (!draft.marks.has('from-end') && !draft.has(...STARTS)) draft.add('--from-beginning')
  finishConsume(draft)
  if (!draft.marks.has('exit') && draft.has(...STARTS)) draft.add('--follow')
}

const GROUP = valued('-g --group', ANY, '$1')
const GROUP_REPORT: readonly OptionSpelling[] = [GROUP, JSON_OUTPUT, TEXT_OUTPUT]
const RESET: readonly OptionSpelling[] = [
  ...GROUP_REPORT,
  valued('--to', /^(start|earliest|beginning|oldest)$/, '--to-earliest'),
  valued('--to', /^(end|latest|newest)$/, '--to-latest'),
  valued('--to', EPOCH_SECONDS, '--to-time $1000'),
  valued('--to', /^(\d{13})$/, '--to-time $1'),
  flag('--oldest --earliest --to-beginning --from-beginning', '--to-earliest'),
  flag('--newest --latest --to-end', '--to-latest'),
  valued('--offset', NUMBER, '--to-offset $1'),
  valued('--to-datetime', ANY, '--to-time $1'),
  valued('--by-duration', /^PT(\d+[HMS])+$/, (text) => ['--to-time', text.slice(2).toLowerCase()]),
  valued('-t', ANY, '--topic $1'),
  valued('--topics', /^[\w.,-]+$/, (list) => list.split(',').flatMap((one) => ['--topic', one])),
  flag('--all-topics --allow-new-topics'),
  { ...flag('-e --execute'), mark: 'execute' },
  explained('-p --partition', 'Select partitions as in --topic orders:0,1.', ANY),
  explained('--to', 'Pass --to-earliest, --to-latest, --to-offset N or --to-time TIME.', ANY),
]

/** Apache Kafka's script and kafkactl change nothing without --execute. */
function finishPreview(draft: Draft): void {
  if (draft.marks.has('execute')) return
  draft.add('--dry-run')
  draft.renames.add('For a preview, pass --dry-run.')
  draft.notes.add('To apply the new offsets, omit --dry-run.')
}

const published = (port: string, to: string): OptionSpelling =>
  valued('-p --publish', new RegExp(`^(?:127\\.0\\.0\\.1:)?(\\d+):${port}$`), `${to} $1`)
const START: readonly OptionSpelling[] = [
  { ...flag('-d', '--detach'), isBare: true },
  flag('-daemon --daemon --background --wait', '--detach'),
  published('8081', '--schema-registry-port'),
  published('8082', '--rest-port'),
  published('1883', '--mqtt-port'),
  published('\\d+', '--port'),
  valued('-e --env', /^KAFKA_\w+=/, settingOfVariable),
  explained('-e --env', 'Set a configuration key with --set KEY=VALUE.', ANY),
  explained('-v --volume', 'Choose the data directory with --data-dir DIR.', ANY),
  explained('-n --nodes --brokers', "For several brokers, run 'samsa cluster start'.", NUMBER),
  flag('--rm --in-memory', '--memory'),
  valued('-c -f --config --config-file', /^(.*\.properties)$/, '$1'),
  valued('--config', PAIR, '--set $1'),
  valued('--partitions', NUMBER, '--set num.partitions=$1'),
  flag('--schema-registry', '--schema-registry-port 8081'),
  flag('--verbose --debug', '--log-level debug'),
  explained(
    '--host --listeners --advertised-listeners --kafka-addr --advertise-kafka-addr',
    'Set the keys listeners and advertised.listeners with --set KEY=VALUE.',
    ANY,
  ),
  valued('--name', ANY, ''),
  flag('-i -it --interactive --tty --build'),
]
const DOCKER_START: readonly OptionSpelling[] = [flag('-d', '--detach'), ...START]

/** The addresses and paths of a container do not apply outside it. */
function settingOfVariable(assignment: string): readonly string[] | undefined {
  const [, variable = '', value] = /^KAFKA_(?:CFG_)?(\w+)=(.*)$/s.exec(assignment) ?? []
  const key = toDottedKey(variable)
  const isPortable = brokerKey(key) !== undefined && !/listener|controller|roles|dir/.test(key)
  return isPortable ? ['--set', `${key}=${value}`] : undefined
}

const DELETE_DATA = 'To delete the data too, remove the data directory (default: ./samsa-data).'
const BY_DIRECTORY = explained(
  '-p --port -b --bootstrap-server --name',
  'Select a background broker by its data directory, with --data-dir DIR.',
  ANY,
)
const STOP: readonly OptionSpelling[] = [
  BY_DIRECTORY,
  { ...flag('-v --volumes'), note: DELETE_DATA },
  valued('-t --time --timeout', NUMBER, ''),
  flag('-f --force --remove-orphans'),
]

/** rpk takes a comma-separated list in each option, and Apache Kafka's script only one value. */
const listed = (names: string, to: string, value: RegExp, change = (one: string) => one) =>
  valued(names, value, (list) => list.split(',').flatMap((one) => [to, change(one)]))
const asPrincipal = (name: string): string => (name.includes(':') ? name : `User:${name}`)
// A distinguished name has commas of its own.
const PRINCIPALS = /^(?!User:[^,]*$)[^=]+$/
const ACL_RESOURCES: readonly OptionSpelling[] = [
  listed('-t', '--topic', ANY),
  listed('-g', '--group', ANY),
  ...['--topic', '--group', '--transactional-id'].map((name) => listed(name, name, /,/)),
]

const TOPICS = 'topics?'
const GROUPS = '(?:groups?|consumer-groups?|consumers|cg)'
const ACLS = '(?:security )?(?:acls?|access-control-list)'
const LIST = 'list|ls|get|show'
const DESCRIBE = 'describe|desc|info|inspect|show|get'
const DELETE = 'delete|rm|remove|del'
const OFFSETS = '(?:consumer-group-offsets?|cgo|offsets?)'

/** Matches a noun and a verb in either order, and the verb as an option after the noun. */
function action(noun: string, verbs: string): string {
  return `${noun} (?:--)?(?:${verbs})|(?:${verbs})[ -]${noun}`
}

const hasNoOperand = ([first]: readonly string[]): boolean => first?.startsWith('-') ?? true

/** Addresses are moved behind the other options, so this means that there are no others. */
const startsWithAddress = ([first = '']: readonly string[]): boolean =>
  /^(-b|--brokers|--bootstrap-server)/.test(first)

const DESCRIBE_BROKERS = 'kafka configs --describe --entity-type brokers --all'

/** The first job that matches is used. */
export const JOBS: readonly Job[] = [
  { spelling: '-?version', command: '--version' },
  { spelling: '-v', when: (words) => words.length === 0, command: '--version' },

  {
    spelling: `${action(TOPICS, LIST)}|${TOPICS}|ls|(?:--)?list`,
    when: hasNoOperand,
    command: 'topics list',
    tool: 'topics',
    options: [
      ...TEXT_ONLY,
      TOPIC,
      flag('-i -a --all', '--internal'),
      flag('-l --exclude-internal'),
      TOPIC_PATTERN,
      { ...flag('-d --detailed'), mark: 'detailed' },
    ],
    finish(draft) {
      if (draft.marks.has('detailed') || draft.operands.length > 0) {
        draft.command = 'topics describe'
      }
    },
  },
  {
    spelling: `${action(TOPICS, 'create|add|new')}|--create`,
    command: 'topics create',
    tool: 'topics',
    options: [
      ...TOPIC_SETTINGS,
      valued('-r --replicas --replication --rf', NUMBER, '--replication-factor $1'),
      flag('--compact', '--config cleanup.policy=compact'),
    ],
  },
  {
    spelling: `${action(TOPICS, `${DESCRIBE}|list|ls|configs?|offsets|partitions`)}|-L|metadata|--describe|configs? (?:(?:${DESCRIBE}) )?topic`,
    command: 'topics describe',
    tool: 'topics',
    options: [
      ...TEXT_ONLY,
      TOPIC,
      flag('-a -c -p -s --print-all --print-configs --print-partitions --print-summary'),
    ],
  },
  {
    spelling: action(TOPICS, 'alter|alter-config|edit|update'),
    command: 'topics alter',
    tool: 'topics',
    options: [
      ...TOPIC_SETTINGS,
      valued('--add-config', /^[\w.]+=[^,[]*(,[\w.]+=[^,[]*)*$/, (list) =>
        list.split(',').flatMap((one) => ['--config', one]),
      ),
      valued('-d --delete', NAME, '--delete-config $1'),
    ],
  },
  {
    spelling: `${TOPICS} add-partitions`,
    command: 'topics alter',
    options: [explained('-n --num', 'Pass the new total as --partitions N.', ANY)],
  },
  {
    spelling: action(TOPICS, DELETE),
    command: 'topics delete',
    tool: 'topics',
    options: [TOPIC, TOPIC_PATTERN, flag('-y --yes -f --force')],
  },
  {
    spelling: `${action(TOPICS, 'trim|trim-prefix|purge|truncate')}|delete records`,
    note:
      "To delete the records before an offset, use 'samsa kafka delete-records' with " +
      '--bootstrap-server HOST:PORT and --offset-json-file FILE. The file contains, for example, ' +
      '{"partitions":[{"topic":"orders","partition":0,"offset":1}]}.',
  },
  {
    spelling: '-t|--topic',
    note: "To read a topic, use 'samsa consume'. To write, use 'samsa produce'.",
  },
  {
    spelling: '-Q',
    command: 'kafka get-offsets',
    options: [
      valued('-t', /^([\w.-]+:\d+):-1$/, '--topic-partitions $1 --time latest'),
      valued('-t', /^([\w.-]+:\d+):-2$/, '--topic-partitions $1 --time earliest'),
      valued('-t', /^([\w.-]+:\d+):(\d+)$/, '--topic-partitions $1 --time $2'),
    ],
    // The tool takes one value for each option.
    finish: (draft) => void (draft.isCertain &&= draft.options.length <= 3),
  },
  { spelling: 'offsets', note: "To look up offsets, use 'samsa kafka get-offsets'." },

  {
    spelling: '-P',
    command: 'produce',
    options: [valued('-m', NUMBER, ''), flag('-v'), ...PRODUCE],
    finish: finishKcatProduce,
  },
  {
    spelling: `${TOPICS} produce|produce|producer|send|publish|pub|write`,
    command: 'produce',
    tool: 'console-producer',
    options: PRODUCE,
    finish: finishProduce,
  },
  {
    spelling: `${TOPICS} consume|-C`,
    command: 'consume',
    options: CONSUME,
    finish: finishConsumeFromStart,
  },
  {
    spelling: 'tail',
    command: 'consume',
    options: [valued('-n', NUMBER, '--last $1'), ...CONSUME],
    finish: finishConsume,
  },
  {
    spelling: 'consume|consumer|read|subscribe|sub',
    command: 'consume',
    tool: 'console-consumer',
    options: CONSUME,
    finish: finishConsume,
  },

  {
    spelling: `${action(GROUPS, LIST)}|${GROUPS}|lag`,
    when: hasNoOperand,
    command: 'groups list',
    tool: 'consumer-groups',
    options: [JSON_OUTPUT, TEXT_OUTPUT, flag('--all-groups')],
  },
  {
    spelling: `${action(GROUPS, `${DESCRIBE}|lag`)}|lag`,
    command: 'groups describe',
    tool: 'consumer-groups',
    options: [
      ...GROUP_REPORT,
      flag('-s -c -m --print-summary --print-commits --print-lag-per-topic --print-members'),
      flag('--members --offsets --state'),
    ],
  },
  {
    spelling: `${GROUPS} (?:--)?reset-offsets?|reset[ -]${OFFSETS}`,
    command: 'groups reset',
    tool: 'consumer-groups',
    options: RESET,
    finish: finishPreview,
  },
  { spelling: action(GROUPS, 'reset|seek'), command: 'groups reset', options: RESET },
  {
    spelling: `${GROUPS} offset-delete|delete ${OFFSETS}`,
    note: "Use 'samsa kafka consumer-groups' with --delete-offsets.",
  },
  {
    spelling: action(GROUPS, DELETE),
    command: 'groups delete',
    tool: 'consumer-groups',
    options: [GROUP],
  },

  {
    spelling:
      `cluster (?:info|metadata|describe|list|ls|brokers)|info|describe cluster|` +
      `${action('(?:brokers?|nodes?)', LIST)}|brokers?|nodes`,
    when: hasNoOperand,
    command: 'kafka cluster list-endpoints',
    options: TEXT_ONLY,
  },
  { spelling: 'status', when: startsWithAddress, command: 'ready' },
  { spelling: '(?:cluster )?(?:health|healthcheck|ping)|wait', command: 'ready' },
  {
    spelling: `(?:cluster )?configs? (?:${LIST}|view|describe|export)|describe brokers?`,
    command: DESCRIBE_BROKERS,
    surplus: /^\d+$|^[a-z]+([._][a-z]+)+$/,
  },
  {
    spelling: '(?:cluster )?configs? (?:set|edit|alter)|alter broker',
    note:
      "Set a key at startup with 'samsa start --set KEY=VALUE'. To change a running broker, use " +
      "'samsa kafka configs' with --alter.",
  },
  { spelling: 'config', when: startsWithAddress, command: DESCRIBE_BROKERS },
  { spelling: 'config', command: 'config', tool: 'configs' },
  {
    spelling: action(ACLS, `${LIST}|describe`),
    command: 'kafka acls --list',
    options: [
      ...TEXT_ONLY,
      ...ACL_RESOURCES,
      listed('--allow-principal --deny-principal', '--principal', /^[^=]+$/, asPrincipal),
    ],
  },
  {
    spelling: action(ACLS, 'create|add'),
    command: 'kafka acls --add',
    options: [
      ...['--allow-principal', '--deny-principal'].map((name) =>
        listed(name, name, PRINCIPALS, asPrincipal),
      ),
      ...['--allow-host', '--deny-host'].map((name) => listed(name, name, /,/)),
      listed('-o --operation', '--operation', /^[\w,-]+$/, (one) => one.replaceAll(/[_-]/g, '')),
      ...ACL_RESOURCES,
      explained('-p --principal', 'Pass --allow-principal or --deny-principal.', ANY),
      explained('-a --allow -d --deny', 'Pass --allow-principal or --deny-principal.'),
    ],
  },
  {
    spelling: `(?:${LIST}|create|describe|alter|delete) users?|(?:acl |security )?users?`,
    note: "Manage SCRAM users with 'samsa kafka configs' and --entity-type users.",
  },
  {
    spelling: `delete ${ACLS}|${ACLS} (?:delete|rm|remove)`,
    note: "Use 'samsa kafka acls' with --remove.",
  },
  {
    spelling: ACLS,
    when: (words) => words.length === 0 || startsWithAddress(words),
    command: 'kafka acls --list',
  },
  { spelling: ACLS, command: 'kafka acls' },
  {
    spelling: 'registry|schemas?|subjects?',
    note:
      "Serve a schema registry with 'samsa start --schema-registry-port 8081', and manage " +
      'its schemas in the web console or over its REST API.',
  },
  { spelling: 'ui|web|dashboard', command: 'console' },

  {
    spelling: 'compose (?:down|stop)',
    note:
      "'samsa compose' only writes an override file, so stop its containers with 'docker " +
      `compose down'. To stop a broker without Docker, run 'samsa stop'. ${DELETE_DATA}`,
  },
  {
    spelling: 'compose (?:up|ps|logs|start|restart|exec)',
    note:
      "'samsa compose' only writes an override file. Run it without an action, and then use " +
      "'docker compose'. For a broker without Docker, run 'samsa start --detach'.",
  },
  {
    spelling: 'cluster (?:up|create)',
    command: 'cluster start',
    options: [valued('--brokers', NUMBER, '--nodes $1')],
  },
  {
    spelling: 'cluster start|start cluster',
    command: 'cluster start',
    options: [
      valued('--brokers', NUMBER, '--nodes $1'),
      { ...explained('-d --detach', 'A cluster runs only in the foreground.'), isBare: true },
    ],
  },
  { spelling: 'cluster down|stop cluster', command: 'cluster stop' },
  { spelling: 'cluster ps', command: 'cluster status' },
  {
    spelling: 'start|serve|server|(?:kafka-)?server-start(?:\\.sh)?|(?:redpanda|broker) start',
    command: 'start',
    options: START,
    surplus: CONTAINER,
  },
  { spelling: '-d|--detach', command: 'start --detach', options: START },
  { spelling: 'up', command: 'start', options: DOCKER_START, surplus: CONTAINER },
  {
    spelling: 'run',
    when: (words) =>
      !words.includes('--') &&
      (IMAGE.test(words.at(-1) ?? '') || /^(-d|--detach|\d+:\d+)$/.test(words.at(-1) ?? '')),
    command: 'start',
    options: DOCKER_START,
    surplus: IMAGE,
  },
  {
    spelling: 'run',
    command: 'run',
    options: [
      valued('-p --publish', /^(\d+)(?::\d+)?$/, '--port $1'),
      valued('-e', ANY, '--env $1'),
      valued('-n --nodes', NUMBER, '--brokers $1'),
      explained('-d --detach', "For a broker in the background, run 'samsa start --detach'."),
      flag('--rm -i -it'),
    ],
  },
  {
    spelling: 'stop|down|kill|shutdown|(?:kafka-)?server-stop(?:\\.sh)?',
    command: 'stop',
    options: STOP,
    surplus: CONTAINER,
  },
  {
    spelling: 'rm|purge|prune|clean|reset',
    when: (words) => words.every((word) => /^[-\d]/.test(word) || CONTAINER.test(word)),
    command: 'stop',
    options: STOP,
    surplus: CONTAINER,
    note: DELETE_DATA,
  },
  { spelling: 'restart', note: "Run 'samsa stop', and then 'samsa start --detach'." },
  {
    spelling: 'status|ps|inspect|port|stats|top',
    command: 'status',
    options: [flag('-a --all'), JSON_OUTPUT, BY_DIRECTORY],
    surplus: CONTAINER,
  },
  {
    spelling: 'logs',
    command: 'logs',
    options: [
      valued('-n --tail', /^all$/, ''),
      flag('-t --timestamps'),
      explained('--since --until', 'Limit the output with --tail N.', ANY),
    ],
    surplus: CONTAINER,
  },
  { spelling: 'attach', command: 'logs --follow', surplus: CONTAINER },
  {
    spelling: 'exec|shell|pull',
    note:
      "Samsa needs no container. Run 'samsa start --detach' for a broker, and 'samsa kafka TOOL' " +
      "for Apache Kafka's scripts.",
  },
  { spelling: 'topic', command: 'topics --help' },
  { spelling: 'group|consumer-group|cg', command: 'groups --help' },
  {
    spelling: `${LIST}|create|describe|alter|delete|rm|reset`,
    note: "Put 'topics' or 'groups' before the action, as in 'topics describe orders'.",
  },
]
