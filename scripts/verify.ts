// `npm run verify [-- NAME... --changed[=COMMIT] --seed N --json --list]`: what the gate (.ci/run) leaves
// out because it needs minutes, other programs, fresh seeds or a quiet machine. Wrong answers fail; lines
// that begin with `slow` are figures outside their bounds and fail nothing. A new stage is one entry of the
// table below.
import { type Stage, verify } from './verify-runner.ts'

const STAGES: readonly Stage[] = [
  {
    name: 'schemas',
    command: 'npm run schemas',
    covers: "protocol/: our messages against the JSON schemas in Apache Kafka's jars",
    touchedBy: ['protocol/'],
  },
  {
    name: 'oracle',
    command:
      'npm run oracle -- --seed $SEED && npm run oracle -- --release 3.9 --seed $SEED --sequences 5',
    covers: "src/broker/handlers, coordinators, controller: every answer against Apache Kafka's",
    touchedBy: [
      'protocol/',
      'src/broker/handlers/',
      'src/broker/coordinator/',
      'src/broker/controller/',
      'src/broker/share/',
      'src/config/',
      'test/oracle/',
    ],
  },
  {
    name: 'interop',
    command:
      'npm run interop -- matrix kcat kafkajs taxi confluent java transactions directories package',
    covers: 'what clients see: 18 real clients, Apache tools, shared data directories',
    touchedBy: [
      'protocol/',
      'src/broker/handlers/',
      'src/broker/coordinator/',
      'src/broker/controller/',
      'src/broker/share/',
      'src/broker/assembly/',
      'native/',
      'base/accelerator.ts',
    ],
  },
  {
    name: 'types',
    command: 'npx tsx test/package-types.ts',
    covers:
      'the declarations of the packed package, read by TypeScript 5.0, 5.6, 5.9 and the newest',
    touchedBy: [
      'src/index.ts',
      'src/config/start-options.ts',
      'src/addons/streams/',
      'src/testing/',
      'protocol/index.ts',
      'storage/index.ts',
      'scripts/declarations.mjs',
    ],
  },
  {
    name: 'test-types',
    command: 'npx tsc -p test',
    covers: 'type-checks the tests, the slow harnesses and the benchmarks against the source',
    touchedBy: ['base/', 'protocol/', 'storage/', 'src/', 'test/', 'bench/'],
  },
  {
    name: 'nodes',
    command: 'npx tsx test/nodes/main.ts',
    covers: 'npm test and the packed package on Node 20, 22, 24 and 26',
    touchedBy: [
      'package.json',
      'vitest.config.ts',
      'bin/samsa',
      'native/',
      'protocol/records/',
      'test/nodes/',
    ],
  },
  {
    name: 'platforms',
    command: 'npx tsx test/platforms/main.ts',
    covers: 'a smoke test of the packed package under Wine, Bun and Deno',
    touchedBy: [
      'package.json',
      'base/clock.ts',
      'bin/samsa',
      'bin/code-cache.cjs',
      'storage/fs/',
      'src/net/',
      'src/cli/process/child.ts',
      'src/cli/cluster/',
      'src/cli/console/process.ts',
      'src/cli/platform/',
      'src/cli/process/process-life.ts',
      'src/cli/run/',
      'src/testing/',
      'test/platforms/',
    ],
  },
  {
    name: 'scripts',
    command: 'npx tsx test/scripts/main.ts',
    covers: "src/cli/kafka-tools: what bin/kafka-*.sh print, line by line beside Apache Kafka's",
    touchedBy: ['src/cli/kafka-tools/', 'src/client/', 'bin/', 'test/scripts/'],
  },
  {
    name: 'tools',
    command: 'npx tsx test/tools/main.ts && npx tsx test/tools/eligible.ts',
    covers:
      "clusters: what Apache's tools print of three nodes, beside three of Apache Kafka, and who may lead",
    touchedBy: [
      'src/broker/controller/',
      'src/broker/partition/',
      'src/broker/raft/',
      'test/tools/',
    ],
  },
  {
    name: 'fixture',
    command: 'npx tsx test/fixture/main.ts',
    covers: 'src/testing: 200 brokers in a process, a new project, suites in four languages',
    touchedBy: ['src/testing/', 'src/cli/run/', 'test/fixture/'],
  },
  {
    name: 'container',
    command: 'npx tsx test/container/main.ts',
    covers: 'docker/: the image in place of four others, from two sides (root only)',
    touchedBy: [
      'docker/',
      'src/config/environment.ts',
      'src/config/image-security.ts',
      'src/cli/schema-registry/settings.ts',
      'test/container/',
    ],
  },
  {
    name: 'random',
    command: String.raw`SEEDS=$SEED-$((SEED + 7)) npx vitest run --testNamePattern 'seed \d'`,
    covers: 'storage/, src/: the random tests of npm test with eight fresh seeds each',
    touchedBy: ['storage/', 'src/broker/partition/', 'native/', 'base/'],
  },
  {
    name: 'sim',
    command:
      'npm run sim -- --quorum --seeds $SEED-$((SEED + 19999)) && ' +
      'npm run sim -- --groups --seeds $SEED-$((SEED + 10 * ${SIM_SEEDS:-300} - 1)) && ' +
      'npm run sim -- --seeds $SEED-$((SEED + ${SIM_SEEDS:-300} - 1)) && ' +
      'npm run sim -- --elr --seeds $SEED-$((SEED + 49)) && ' +
      'npm run sim -- --voters --seeds $SEED-$((SEED + 49)) && ' +
      'npm run sim -- --dirs --seeds $SEED-$((SEED + 49)) && ' +
      'npm run sim -- --nodes 5 --moves --seeds $SEED-$((SEED + 49))',
    covers:
      'src/broker/raft, replication, groups: clusters under faults (SIM_SEEDS=2000 plays more)',
    touchedBy: [
      'src/broker/raft/',
      'src/broker/controller/',
      'src/broker/coordinator/',
      'src/broker/partition/',
      'src/broker/share/',
      'src/broker/handlers/admit-writes.ts',
      'test/simulation/',
    ],
  },
  {
    name: 'rules',
    command: 'npx tsx test/broken-rules/main.ts',
    covers: 'quorum, elections, groups, transactions: a test fails for each rule that is taken out',
    touchedBy: [
      'src/broker/raft/',
      'src/broker/controller/',
      'src/broker/coordinator/',
      'src/broker/share/',
      'test/broken-rules/',
    ],
  },
  {
    name: 'crash',
    command: 'npm run interop -- crash stored-records',
    covers:
      'storage/, src/broker/partition: kill -9 under load; restarts, moves and damaged segments',
    touchedBy: ['storage/', 'src/broker/partition/'],
  },
  {
    name: 'cluster',
    command: 'npm run interop -- cluster full-load --seed=$SEED --minutes=${MINUTES:-1}',
    covers:
      'src/broker/raft, src/broker/partition: three nodes under faults, and at full load (MINUTES=10: longer)',
    touchedBy: ['src/broker/raft/', 'src/broker/partition/', 'src/net/link.ts', 'src/cli/cluster/'],
  },
  {
    name: 'hand-over',
    command: 'npm run interop -- hand-over',
    covers: 'clusters go to Apache Kafka 4.4, 4.3 and 4.0 and back under load; both kinds together',
    touchedBy: ['src/cli/cluster/', 'src/broker/raft/', 'test/interop/hand-over/'],
  },
  {
    name: 'client',
    command: 'npm run interop -- recreated-topic old-brokers',
    covers: 'src/client: a target topic that is recreated; Apache Kafka 2.8.2 and 1.0.2',
    touchedBy: ['src/client/', 'src/addons/mirror/source.ts'],
  },
  {
    name: 'mirror',
    command: 'npm run interop -- mirror',
    covers:
      'src/addons/mirror: a copy of Apache Kafka 4.4 over SASL_SSL, by a user who may only read',
    touchedBy: ['src/addons/mirror/', 'src/cli/mirror', 'src/broker/assembly/mirror-target.ts'],
  },
  {
    name: 'logs',
    command: 'npm run interop -- logs cleaners --seed=$SEED',
    covers: "formats of storage/ and the cleaner, read and compacted by Apache Kafka's code",
    touchedBy: ['storage/', 'src/broker/partition/'],
  },
  {
    name: 'limits',
    command: 'npm run interop -- limits',
    covers: 'src/net: idle, slow and hostile connections, and 5,000 unfinished ones to every port',
    touchedBy: ['src/net/', 'src/broker/quotas/'],
  },
  {
    name: 'scale',
    command: 'npm run interop -- descriptors many',
    covers: '10,000 partitions, and 2,000 with 256 descriptors',
    touchedBy: ['src/net/', 'src/broker/partition/'],
  },
  {
    name: 'full-disk',
    command: 'npm run interop -- full-disk',
    covers: 'a real disk of 48 MB that runs full under real clients (root only)',
    touchedBy: ['storage/', 'src/broker/partition/'],
  },
  {
    name: 'mqtt',
    command: 'npm run interop -- mqtt',
    covers: 'src/addons/mqtt: real clients; 100,000 messages and commands, while all is killed',
    touchedBy: ['src/addons/mqtt/', 'src/cli/mqtt'],
  },
  {
    name: 'security',
    command: 'npm run interop -- security && npm run interop -- cluster --secure --seed=$SEED',
    covers: 'TLS and logins: eight clients, refusals beside Apache Kafka, certificates that change',
    touchedBy: [
      'src/security/',
      'src/net/tls-',
      'src/broker/assembly/listener-security.ts',
      'src/broker/handlers/rights.ts',
    ],
  },
  {
    name: 'exactly-once',
    command:
      'npm run interop -- exactly-once exactly-once-cluster exactly-once-streams --minutes=3',
    covers: 'transactions: Kafka Streams counts exactly while brokers are killed',
    touchedBy: [
      'src/broker/coordinator/txn/',
      'src/broker/coordinator/transactions.ts',
      'src/broker/handlers/admit-writes.ts',
      'storage/producers/',
    ],
  },
  {
    name: 'groups',
    command: 'npm run interop -- groups share-groups share-kills share-cut-off cut-off',
    covers: 'groups of each protocol with real clients; coordinators that are killed or cut off',
    touchedBy: [
      'src/broker/coordinator/',
      'src/broker/share/',
      'src/broker/handlers/admit-writes.ts',
    ],
  },
  {
    name: 'streams',
    command:
      'npm run interop -- streams-cluster streams-upgrade streams-kills streams-failures streams-cost --seed=$SEED --minutes=${MINUTES:-1}',
    covers:
      'src/addons/streams: results while nodes or instances are killed, and beside its last release',
    touchedBy: ['src/addons/streams/', 'src/client/'],
  },
  {
    name: 'streams-state',
    command:
      'npm run interop -- streams-state streams-kills streams-upgrade --state=disk --seed=$SEED && npm run interop -- streams-cluster --state=disk --protocol=streams --seed=$SEED --minutes=${MINUTES:-1}',
    covers: 'src/addons/streams: 1 GB on disk, standbys and the streams protocol, under kills',
    touchedBy: [
      'src/addons/streams/state/',
      'src/addons/streams/runtime/',
      'src/client/streams-group-member.ts',
    ],
  },
  {
    name: 'operators',
    command: 'npx tsx test/apache/streams/seeds.ts --seed $SEED',
    covers: "src/addons/streams: windows and joins beside Java's TopologyTestDriver, 200 seeds",
    touchedBy: ['src/addons/streams/dsl/', 'src/addons/streams/state/', 'test/apache/streams/'],
  },
  {
    name: 'lab',
    command: 'npm run build:pages && npx tsx test/addons/lab/main.ts --seed $SEED',
    covers:
      'src/addons/lab in two browsers: every lesson, 200 random runs, ten minutes of a cluster, random learners',
    touchedBy: ['src/addons/lab/', 'src/addons/ui/'],
  },
  {
    name: 'lessons',
    command:
      'SEEDS=200 npx vitest run test/addons/lab/learner.test.ts && npm run build && npx tsx test/addons/lab/terminal.ts',
    covers: 'the lessons without a browser: 200 random learners, and their commands in a terminal',
    touchedBy: ['src/addons/lab/'],
  },
  {
    name: 'demos',
    command: 'bash examples/verify.sh',
    covers: 'src/addons/streams and the examples: applications whose results are known beforehand',
    touchedBy: ['src/addons/streams/', 'examples/'],
  },
  {
    name: 'registry',
    command:
      'npx tsx test/addons/registry/main.ts && npx tsx test/addons/registry/verdicts/sizes.ts && npx tsx test/addons/registry/verdicts/main.ts --seed $SEED && ' +
      'npx tsx test/addons/rest-proxy/beside-apache.ts',
    covers:
      "src/addons/registry: Confluent's serializers, Debezium, large schemas, figures and verdicts beside Apicurio; the REST proxy",
    touchedBy: [
      'src/addons/registry/',
      'src/net/rest/',
      'src/addons/rest-proxy/',
      'test/addons/registry/',
    ],
  },
  {
    name: 'console',
    command:
      'npx tsx test/browser/main.ts && npx tsx test/browser/large.ts && npx tsx test/browser/many-topics.ts && npx tsx test/browser/cost.ts',
    covers: 'src/addons/console: what people do with it in Chromium, on Samsa and on Apache Kafka',
    touchedBy: ['src/addons/console/', 'src/addons/ui/', 'test/browser/'],
  },
  {
    name: 'bench',
    command: 'npm run bench -- --quick',
    covers: 'start, memory, CPU and latency beside Apache Kafka',
    touchedBy: [
      'native/',
      'base/accelerator.ts',
      'src/net/',
      'src/broker/partition/',
      'storage/log/',
      'src/broker/handlers/00-produce.ts',
      'src/broker/handlers/01-fetch.ts',
      'src/broker/broker.ts',
      'bench/',
    ],
  },
]

process.exitCode = await verify(STAGES, process.argv.slice(2))
