// `npm run verify [-- NAME... --changed[=COMMIT] --seed N --json --list]` runs the checks that
// .ci/run omits because they need minutes, other programs, fresh seeds or a quiet machine. A wrong
// result fails a stage. A measurement outside its bound only prints a line that begins with `slow`.
// To add a stage, add an entry to the table below.
import { type Stage, verify } from './verify-runner.ts'

const STAGES: readonly Stage[] = [
  {
    name: 'schemas',
    command: 'npm run schemas',
    covers: "compares the message definitions with the JSON schemas in Apache Kafka's jars",
    touchedBy: ['protocol/'],
  },
  {
    name: 'oracle',
    command:
      'npm run oracle -- --seed $SEED && npm run oracle -- --release 3.9 --seed $SEED --sequences 5',
    covers: "compares the responses of handlers, coordinators and controller with Apache Kafka's",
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
    covers: "runs real clients and Apache Kafka's tools, and exchanges data directories",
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
    covers: "checks the package's type declarations with TypeScript 5.0, 5.6, 5.9 and the newest",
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
    covers: 'runs npm test and the packed package on Node.js 20, 22, 24 and 26',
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
    covers: 'runs a smoke test of the packed package under Wine, Bun and Deno',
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
    covers: "compares the output of bin/kafka-*.sh with Apache Kafka's, line by line",
    touchedBy: ['src/cli/kafka-tools/', 'src/client/', 'bin/', 'test/scripts/'],
  },
  {
    name: 'tools',
    command: 'npx tsx test/tools/main.ts && npx tsx test/tools/eligible.ts',
    covers: "compares a three-node cluster with Apache Kafka's: tool output and eligible leaders",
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
    covers: 'tests the fixture with 200 brokers, in a new project and from four languages',
    touchedBy: ['src/testing/', 'src/cli/run/', 'test/fixture/'],
  },
  {
    name: 'spring',
    command: 'bash sdks/java/spring-tests/run.sh && bash examples/testing/play.sh spring',
    covers: 'tests the Java package with Spring Boot 3 and 4, and runs the Spring example',
    touchedBy: ['sdks/java/', 'src/testing/', 'src/cli/embed/', 'examples/testing/spring/'],
  },
  {
    name: 'chaos',
    command: 'npx tsx test/chaos/main.ts',
    covers: 'checks that samsa run --chaos fails wrong applications and passes right ones',
    touchedBy: [
      'src/testing/',
      'src/cli/run/',
      'src/broker/findings/',
      'docs/chaos.md',
      'examples/testing/',
      'test/chaos/',
    ],
  },
  {
    name: 'container',
    command: 'npx tsx test/container/main.ts',
    covers: 'tests the image as a replacement for four other images (needs root)',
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
    covers: 'runs the randomized tests of npm test with eight fresh seeds each',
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
    covers: 'simulates clusters under faults with fresh seeds (SIM_SEEDS=2000 runs more)',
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
    covers: 'removes safety rules from the source and checks that a test fails for each',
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
    covers: 'kills the broker under load, and tests restarts, moves and damaged segments',
    touchedBy: ['storage/', 'src/broker/partition/'],
  },
  {
    name: 'cluster',
    command: 'npm run interop -- cluster full-load --seed=$SEED --minutes=${MINUTES:-1}',
    covers: 'runs three nodes under faults and at full load (MINUTES=10 runs longer)',
    touchedBy: ['src/broker/raft/', 'src/broker/partition/', 'src/net/link.ts', 'src/cli/cluster/'],
  },
  {
    name: 'hand-over',
    command: 'npm run interop -- hand-over',
    covers: 'hands clusters over to Apache Kafka 4.4, 4.3 and 4.0 and back, under load',
    touchedBy: ['src/cli/cluster/', 'src/broker/raft/', 'test/interop/hand-over/'],
  },
  {
    name: 'client',
    command: 'npm run interop -- recreated-topic old-brokers',
    covers: "tests Samsa's client with a recreated topic, and with Apache Kafka 2.8.2 and 1.0.2",
    touchedBy: ['src/client/', 'src/addons/mirror/source.ts'],
  },
  {
    name: 'mirror',
    command: 'npm run interop -- mirror',
    covers: 'mirrors Apache Kafka 4.4 over SASL_SSL as a read-only user',
    touchedBy: ['src/addons/mirror/', 'src/cli/mirror', 'src/broker/assembly/mirror-target.ts'],
  },
  {
    name: 'logs',
    command: 'npm run interop -- logs cleaners --seed=$SEED',
    covers: "checks that Apache Kafka's code reads and compacts Samsa's logs",
    touchedBy: ['storage/', 'src/broker/partition/'],
  },
  {
    name: 'limits',
    command: 'npm run interop -- limits',
    covers: 'tests idle, slow and malformed connections, and 5,000 unfinished ones on each port',
    touchedBy: ['src/net/', 'src/broker/quotas/'],
  },
  {
    name: 'scale',
    command: 'npm run interop -- descriptors many',
    covers: 'runs 10,000 partitions, and 2,000 partitions with 256 file descriptors',
    touchedBy: ['src/net/', 'src/broker/partition/'],
  },
  {
    name: 'full-disk',
    command: 'npm run interop -- full-disk',
    covers: 'fills a real 48 MB disk with real clients (needs root)',
    touchedBy: ['storage/', 'src/broker/partition/'],
  },
  {
    name: 'mqtt',
    command: 'npm run interop -- mqtt',
    covers: 'sends 100,000 MQTT messages and commands with real clients while processes are killed',
    touchedBy: ['src/addons/mqtt/', 'src/cli/mqtt'],
  },
  {
    name: 'security',
    command: 'npm run interop -- security && npm run interop -- cluster --secure --seed=$SEED',
    covers: "tests TLS and SASL with eight clients, and compares rejections with Apache Kafka's",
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
    covers: 'checks that Kafka Streams counts exactly once while brokers are killed',
    touchedBy: [
      'src/broker/coordinator/txn/',
      'src/broker/coordinator/transaction-coordinator.ts',
      'src/broker/handlers/admit-writes.ts',
      'storage/producers/',
    ],
  },
  {
    name: 'groups',
    command: 'npm run interop -- groups share-groups share-kills share-cut-off cut-off',
    covers: 'runs all group protocols with real clients while coordinators are killed or isolated',
    touchedBy: [
      'src/broker/coordinator/',
      'src/broker/share/',
      'src/broker/handlers/admit-writes.ts',
    ],
  },
  {
    name: 'streams',
    command:
      'npm run interop -- streams-cluster streams-upgrade streams-kills streams-failures streams-cost --seed=$SEED --minutes=${MINUTES:-1} && npm run interop -- streams-cluster streams-kills --cache=3000 --seed=$SEED --minutes=${MINUTES:-1}',
    covers:
      'checks samsa/streams while brokers or instances are killed, with and without its cache, and across an upgrade',
    touchedBy: ['src/addons/streams/', 'src/client/'],
  },
  {
    name: 'streams-state',
    command:
      'npm run interop -- streams-state streams-kills streams-upgrade --state=disk --seed=$SEED && npm run interop -- streams-cluster --state=disk --protocol=streams --seed=$SEED --minutes=${MINUTES:-1}',
    covers: 'checks samsa/streams with 1 GB on disk, standbys and the streams protocol',
    touchedBy: [
      'src/addons/streams/state/',
      'src/addons/streams/runtime/',
      'src/client/streams-group-member.ts',
    ],
  },
  {
    name: 'operators',
    command: 'npx tsx test/apache/streams/seeds.ts --seed $SEED',
    covers:
      "compares windows and joins with Java's TopologyTestDriver on 200 seeds, and the final results with and without the cache",
    touchedBy: [
      'src/addons/streams/dsl/',
      'src/addons/streams/state/',
      'src/addons/streams/record-cache.ts',
      'test/apache/streams/',
    ],
  },
  {
    name: 'lab',
    command: 'npm run build:pages && npx tsx test/addons/lab/main.ts --seed $SEED',
    covers: 'runs every lesson, 200 random runs and random clicks in two browsers',
    touchedBy: ['src/addons/lab/', 'src/addons/ui/'],
  },
  {
    name: 'lessons',
    command:
      'SEEDS=200 npx vitest run test/addons/lab/learner.test.ts && npm run build && npx tsx test/addons/lab/terminal.ts',
    covers: 'runs the lessons with 200 simulated learners, and their commands in a terminal',
    touchedBy: ['src/addons/lab/'],
  },
  {
    name: 'demos',
    command: 'bash examples/verify.sh',
    covers: 'runs the example applications and checks their results',
    touchedBy: ['src/addons/streams/', 'examples/'],
  },
  {
    name: 'registry',
    command:
      'npx tsx test/addons/registry/main.ts && npx tsx test/addons/registry/verdicts/sizes.ts && npx tsx test/addons/registry/verdicts/main.ts --seed $SEED && ' +
      'npx tsx test/addons/rest-proxy/beside-apache.ts',
    covers:
      "tests the registry with Confluent's serializers, Debezium and Apicurio, and the REST " +
      'proxy',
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
    covers: 'tests the console in Chromium, against Samsa and Apache Kafka',
    touchedBy: ['src/addons/console/', 'src/addons/ui/', 'test/browser/'],
  },
  {
    name: 'bench',
    command: 'npm run bench -- --quick',
    covers: 'compares startup, memory, CPU and latency with Apache Kafka',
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
