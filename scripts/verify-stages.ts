// The stages of `npm run verify`. To add a stage, add an entry to STAGES. A new source folder goes
// into the `sources` of a stage that exercises it, or into NPM_TEST_ONLY.
import { KAFKA_RELEASE, KAFKA_VERSION } from '../base/kafka-version.ts'

export interface Stage {
  readonly name: string
  readonly covers: string
  /** A shell command. It can read the seed of this run from $SEED. Exit code 77 means skipped. */
  readonly command: string
  /**
   * A command that takes under a minute and can fail for the same reasons as `command`. Omit it if
   * `command` is already that short.
   */
  readonly short?: string
  /**
   * The product files that the stage exercises, as path prefixes. `FOLDER/*` omits subfolders.
   * Harness files need no entry, because verify-inputs.ts derives them from the commands.
   */
  readonly sources: readonly string[]
  /**
   * The stage is skipped unless all of these are available: `root`, a program on the PATH, or
   * `python:MODULE` for a module of the system's Python.
   */
  readonly needs?: readonly string[]
  /** Additional needs of `command` that `short` does not have. */
  readonly fullNeeds?: readonly string[]
  /** Set if the stage does not use dist/. For all other stages, an outdated dist/ is rebuilt. */
  readonly skipsBuild?: boolean
  /** Set if the stage reads its sources without running them. It then covers none of them. */
  readonly isStatic?: boolean
}

/** The code that only `npm test` and the rest of .ci/run exercise, besides the `*.test.ts` files. */
export const NPM_TEST_ONLY: readonly string[] = [
  'src/cli/completion/',
  'src/cli/config/',
  'src/cli/protocol/',
  'src/cli/export/',
  'src/cli/seed/',
  'src/cli/transactions/',
  'scripts/changed-',
  'test/docker/',
  'scripts/install-packages.sh',
  'scripts/kafka-version-copies.ts',
  'scripts/verify',
  'scripts/working-files.ts',
  'test/e2e/apache-kafka/golden/',
  'test/e2e/apache-kafka/releases/',
  'test/e2e/apache-kafka/update.ts',
  'test/addons/',
  'test/apache/',
  'test/base/',
  'test/bench/',
  'test/bin/',
  'test/broker/',
  'test/cli/',
  'test/client/',
  'test/config/',
  'test/docker-api/',
  'test/golden/',
  'test/net/',
  'test/protocol/',
  'test/release/',
  'test/security/',
  'test/storage/',
  'test/support/',
  'test/telemetry/',
  'test/testing/',
]

const JAVA = ['java', 'mvn']
const LIBRDKAFKA = ['kcat', 'python:confluent_kafka']
/** The code that decides the response to a request. */
const REQUESTS = [
  'protocol/',
  'src/broker/handlers/',
  'src/broker/coordinator/',
  'src/broker/controller/',
  'src/broker/share/',
]
const LOGS = ['storage/', 'src/broker/partition/']
const REPLICATION = ['src/broker/raft/', 'src/broker/controller/', 'src/broker/partition/']
const FIXTURE = [
  'src/testing/',
  'src/broker/consumers/',
  'src/addons/trace/',
  'src/cli/run/',
  'src/cli/embed/',
]

const interop = (...runs: string[]): string =>
  runs.map((words) => `npm run interop -- ${words}`).join(' && ')
const tsx = (...runs: string[]): string => runs.map((words) => `npx tsx ${words}`).join(' && ')
/** Runs each kind of simulation with the given number of seeds, which may be a shell expression. */
const sim = (counts: Readonly<Record<string, number | string>>): string =>
  Object.entries(counts)
    .map(([kind, count]) => `npm run sim -- ${kind} --seeds $SEED-$((SEED + ${count} - 1))`)
    .join(' && ')

export const STAGES: readonly Stage[] = [
  {
    name: 'schemas',
    covers: "compares the message definitions with the JSON schemas in Apache Kafka's jars",
    command: 'npm run kafka:diff-messages',
    sources: ['protocol/', 'scripts/check-schemas.mjs'],
    needs: JAVA,
    skipsBuild: true,
  },
  {
    name: 'oracle',
    covers: "compares the responses of handlers, coordinators and controller with Apache Kafka's",
    command:
      'npm run oracle -- --seed $SEED --steps 60000 && ' +
      'npm run oracle -- --release 3.9 --seed $SEED --sequences 5 --steps 10000',
    short:
      'npm run oracle -- --seed $SEED --sequences 3 --steps 5000 ' +
      '--only versions,03-,08-,10-,19-create,24-,32-,68-,76-,78-,88-,stateful',
    sources: [
      ...REQUESTS,
      'src/broker/quotas/',
      'src/config/',
      'storage/cleaner/',
      'storage/producers/',
    ],
    needs: JAVA,
  },
  {
    name: 'interop',
    covers: "runs real clients and Apache Kafka's tools, and exchanges data directories",
    command: interop('matrix kcat kafkajs taxi confluent java transactions directories package'),
    short: interop(
      `matrix --client=kafka-clients-${KAFKA_VERSION},confluent-kafka`,
      "directories --scenario='two log directories'",
    ),
    sources: [
      ...REQUESTS,
      'base/',
      'native/',
      'storage/directory/',
      'src/broker/assembly/',
      'src/broker/*',
      'src/cli/start/',
      'src/cli/storage/',
      'src/telemetry/',
    ],
    needs: [...JAVA, ...LIBRDKAFKA],
    fullNeeds: ['go', 'cargo', 'g++', 'rsyslogd'],
  },
  {
    name: 'types',
    covers: "checks the package's type declarations with TypeScript 5.0, 5.6, 5.9 and the newest",
    command: tsx('test/e2e/package/types.ts'),
    short: tsx('test/e2e/package/types.ts 5.0'),
    sources: [
      'src/index.ts',
      'src/config/start-options.ts',
      'src/addons/streams/',
      'src/testing/',
      'protocol/index.ts',
      'storage/index.ts',
      'scripts/declarations.mjs',
      'tsconfig.build.json',
    ],
  },
  {
    name: 'test-types',
    covers: 'type-checks the tests, the slow harnesses and the benchmarks against the source',
    command: 'npx tsc -p test',
    sources: ['base/', 'protocol/', 'storage/', 'src/', 'test/', 'bench/'],
    skipsBuild: true,
    isStatic: true,
  },
  {
    name: 'nodes',
    covers: 'runs npm test and the packed package on Node.js 20, 22, 24 and 26',
    command: tsx('test/e2e/node-versions/main.ts'),
    short: tsx(
      'test/e2e/node-versions/main.ts 24 26 -- test/base/accelerator test/bin/samsa test/index ' +
        'test/net/http-server test/net/rest/port test/net/tls-network',
    ),
    sources: [
      'package.json',
      'package-lock.json',
      'vitest.config.ts',
      'base/',
      'bin/',
      'native/',
      'protocol/records/',
      'src/index.ts',
      'src/net/',
      'test/e2e/package/main.ts',
    ],
    fullNeeds: ['kcat'],
  },
  {
    name: 'platforms',
    covers: 'tests Samsa under Wine, Bun and Deno, on a bare machine, and with npm 10 to 12',
    command: tsx('test/e2e/platforms/main.ts --no-build'),
    short: tsx('test/e2e/platforms/main.ts --no-build wine'),
    sources: [
      ...FIXTURE,
      'package.json',
      'package-lock.json',
      'README.md',
      'docs/guides/getting-started.md',
      'vitest.config.ts',
      'base/clock.ts',
      'bin/',
      'scripts/build.mjs',
      'scripts/build-record.mjs',
      'scripts/common-js.mjs',
      'scripts/native.mjs',
      'scripts/help.mjs',
      'scripts/version.mjs',
      'storage/fs/',
      'src/net/',
      'src/cli/*',
      'src/cli/cluster/',
      'src/platform/',
      'src/cli/process/',
      'src/cli/shared/',
      'src/cli/start/',
    ],
    needs: ['wine'],
    fullNeeds: ['root', 'ip', 'ld', 'nsenter', 'setpriv', 'unshare'],
  },
  {
    name: 'scripts',
    covers: "compares the output of bin/kafka-*.sh with Apache Kafka's, line by line",
    command: tsx('test/e2e/kafka-scripts/main.ts'),
    short: tsx('test/e2e/kafka-scripts/main.ts clients --first=13'),
    sources: ['src/cli/kafka-tools/', 'src/cli/background/', 'src/client/', 'bin/', 'config/'],
    needs: JAVA,
  },
  {
    name: 'tools',
    covers: "compares a three-node cluster with Apache Kafka's: tool output and eligible leaders",
    command: tsx('test/e2e/cluster-tools/main.ts', 'test/e2e/cluster-tools/eligible.ts'),
    short: tsx('test/e2e/cluster-tools/eligible.ts'),
    sources: REPLICATION,
    needs: JAVA,
  },
  {
    name: 'fixture',
    covers: 'tests the fixture with 200 brokers, in a new project and from four languages',
    command: tsx('test/e2e/installed-fixture/main.ts'),
    short: tsx('test/e2e/installed-fixture/main.ts brokers pasted'),
    sources: [...FIXTURE, 'src/addons/seed/', 'sdks/python/', 'examples/testing/'],
    fullNeeds: [...JAVA, 'go', 'python3'],
  },
  {
    name: 'guides',
    covers: 'follows the Node.js, NestJS, Python, Java and Testcontainers guides as printed',
    command: tsx('test/e2e/guides/main.ts'),
    short: tsx('test/e2e/guides/main.ts nodejs python'),
    sources: [...FIXTURE, 'sdks/', 'src/broker/findings/', 'src/docker-api/'],
    needs: ['timeout', 'python:ensurepip'],
    fullNeeds: [...JAVA, 'unshare', 'ip'],
  },
  {
    name: 'node-clients',
    covers:
      "runs the Node.js guide's test with Confluent's and Platformatic's clients on Node.js 22",
    command: tsx('test/e2e/guides/node-clients/main.ts'),
    sources: ['src/testing/', 'docs/guides/nodejs.md', 'docs/reference/nodejs-clients.md'],
    needs: ['micromamba', 'g++', 'make', 'python3'],
  },
  {
    name: 'isolation',
    covers: 'checks with real clients that a test gives the same result after any other test',
    command: tsx('test/e2e/isolation/main.ts --runs 1000 --seed $SEED'),
    short: tsx('test/e2e/isolation/main.ts kafkajs aiokafka/classic --runs 30 --seed $SEED'),
    sources: ['src/testing/', 'src/broker/consumers/'],
    needs: ['python:ensurepip'],
    fullNeeds: [...JAVA, 'go', 'micromamba', 'g++', 'make'],
    skipsBuild: true,
  },
  {
    name: 'spring',
    covers: 'tests @SamsaKafka and @EmbeddedKafka on Spring Boot 2 to 4, and runs the example',
    command: 'bash sdks/java/spring-tests/run.sh && bash examples/testing/play.sh spring',
    short: 'bash sdks/java/spring-tests/run.sh boot4 embedded-boot2.4 embedded-boot4',
    sources: [
      'sdks/java/',
      'scripts/stage-runtime.mjs',
      'src/testing/',
      'src/cli/embed/',
      'examples/testing/spring/',
    ],
    needs: JAVA,
  },
  {
    name: 'frameworks',
    covers: 'checks the map and findings with Spring, Kafka Streams, NestJS and FastStream',
    command: tsx('test/e2e/frameworks/main.ts'),
    short: tsx('test/e2e/frameworks/main.ts --short'),
    sources: [
      'src/addons/console/*',
      'src/broker/consumers/',
      'src/broker/findings/',
      'src/broker/flow/',
      'src/cli/findings/',
      'src/cli/flow/',
      'src/cli/groups/',
      'src/cli/process/services.ts',
      'src/cli/start/problem-',
      'src/platform/programs.ts',
      'src/platform/service-name.ts',
      'src/telemetry/',
    ],
    needs: [...JAVA, 'python:ensurepip'],
  },
  {
    name: 'release',
    covers: 'builds the tarball, wheels and jars, and runs a test with each outside the checkout',
    command: tsx('test/e2e/release-files/main.ts'),
    sources: ['package.json', 'scripts/release/', 'scripts/stage-runtime.mjs', 'sdks/'],
    needs: [...JAVA, 'python3'],
  },
  {
    name: 'chaos',
    covers: 'checks that samsa run --chaos fails wrong applications and passes right ones',
    command: tsx('test/e2e/chaos-runs/main.ts'),
    short: tsx(
      'test/e2e/chaos-runs/main.ts pairs kafkajs redeliver,gaps',
      'test/e2e/chaos-runs/main.ts runners node-test,vitest',
    ),
    sources: [...FIXTURE, 'src/broker/findings/', 'examples/testing/'],
    fullNeeds: [...JAVA, 'go', 'python3', 'make', 'gradle'],
  },
  {
    name: 'exercises',
    covers: 'checks that samsa exercise check fails wrong programs and passes right ones',
    command: tsx('test/e2e/exercises/main.ts --repeat 5'),
    short: tsx(
      'test/e2e/exercises/main.ts javascript,python right,starter,no-await,auto-commit,leaves-batch',
    ),
    sources: [
      'src/cli/exercise/',
      'src/grader/',
      'exercises/',
      'src/testing/requests/interceptor.ts',
    ],
    needs: ['python3'],
    fullNeeds: JAVA,
  },
  {
    name: 'course',
    covers: 'checks right and wrong brokers for the course, and runs real clients against ours',
    command: tsx('test/e2e/course/main.ts', 'test/e2e/course/clients.ts'),
    short: tsx('test/e2e/course/main.ts solved,early-ack,keeps-torn-bytes,truncates-to-watermark'),
    sources: ['src/cli/exercise/', 'src/grader/course/', 'exercises/broker/', 'protocol/frames.ts'],
    needs: ['python3'],
    fullNeeds: [...JAVA, 'kcat'],
  },
  {
    name: 'testcontainers',
    covers: 'runs the Testcontainers libraries of four languages without Docker',
    command: tsx('test/e2e/testcontainers/main.ts'),
    short: tsx('test/e2e/testcontainers/main.ts node python'),
    sources: [
      'src/docker-api/',
      'src/cli/run/attempt.ts',
      'src/cli/run/container-tools.ts',
      'src/cli/run/testcontainers.ts',
      'test/e2e/testcontainers/',
    ],
    needs: ['unshare', 'ip', 'openssl', 'python3'],
    fullNeeds: [...JAVA, 'go'],
  },
  {
    name: 'forwarding',
    covers: 'runs Kafka beside real containers on a private Podman and Docker Engine',
    command: tsx('test/e2e/other-containers/main.ts'),
    short: tsx('test/e2e/other-containers/main.ts docker python kill'),
    sources: [
      'src/docker-api/',
      'src/cli/run/testcontainers',
      'test/e2e/container-engine/',
      'test/e2e/other-containers/',
    ],
    needs: ['root', 'apt-get', 'micromamba', 'unshare', 'python3'],
    fullNeeds: [...JAVA, 'go', 'openssl'],
  },
  {
    name: 'compose',
    covers: 'replaces Kafka in Compose projects on Docker Engine, from the installed package',
    command: tsx('test/e2e/compose-projects/main.ts'),
    short: tsx('test/e2e/compose-projects/main.ts old-volume'),
    sources: ['docker/', 'src/cli/compose/', 'test/e2e/container-engine/'],
    needs: ['root', 'apt-get', 'unshare', 'micromamba', 'buildah', 'debootstrap', 'kcat'],
  },
  {
    name: 'container',
    covers: 'runs the image on Podman and Docker Engine, and as a replacement for other images',
    command: tsx('test/e2e/container-image/main.ts'),
    short: tsx('test/e2e/container-image/main.ts kraft bitnami-sasl schema-registry docker'),
    sources: [
      'docker/',
      '.dockerignore',
      'scripts/notices.mjs',
      'src/config/environment.ts',
      'src/config/image-security.ts',
      'src/config/node-role.ts',
      'test/e2e/container-engine/',
      'src/cli/ready/',
      'src/cli/schema-registry/',
    ],
    needs: ['root', 'buildah', 'debootstrap', 'ip', 'kcat', 'micromamba', 'python:yaml'],
  },
  {
    name: 'random',
    covers: 'runs the randomized tests of npm test with eight fresh seeds each',
    command: String.raw`SEEDS=$SEED-$((SEED + 7)) npx vitest run --testNamePattern 'seed \d'`,
    short: String.raw`SEEDS=$SEED-$SEED npx vitest run --testNamePattern 'seed \d' model random`,
    sources: [
      ...LOGS,
      'native/',
      'base/',
      'src/client/',
      'src/testing/hazards/',
      'src/addons/streams/',
      'src/addons/mqtt/',
    ],
    skipsBuild: true,
  },
  {
    name: 'sim',
    covers: 'simulates clusters under faults with fresh seeds (SIM_SEEDS=2000 runs more)',
    command: sim({
      '--quorum': 20_000,
      '--groups': '10 * ${SIM_SEEDS:-300}',
      '--nodes 3': '${SIM_SEEDS:-300}',
      '--lasting': '${SIM_SEEDS:-300}',
      '--elr': 50,
      '--voters': 50,
      '--dirs': 50,
      '--nodes 5 --moves': 50,
    }),
    short: sim({
      '--quorum': 200,
      '--groups': 5,
      '--lasting': 5,
      '--elr --voters --dirs --moves --minutes 1': 1,
    }),
    sources: [
      ...LOGS,
      ...REPLICATION,
      'src/broker/coordinator/',
      'src/broker/machine/',
      'src/broker/share/',
      'src/broker/handlers/admit-writes.ts',
      'src/simulation/',
    ],
    skipsBuild: true,
  },
  {
    name: 'rules',
    covers: 'removes safety rules from the source and checks that a test fails for each',
    command: tsx('test/e2e/safety-rules/main.ts'),
    short: tsx('test/e2e/safety-rules/main.ts --sample 3 --seed $SEED'),
    sources: [
      'src/broker/partition/',
      'src/broker/raft/',
      'src/broker/controller/',
      'src/broker/coordinator/',
      'src/broker/share/',
    ],
    skipsBuild: true,
  },
  {
    name: 'crash',
    covers: 'kills the broker under load, and tests restarts, moves and damaged segments',
    command: interop('crash stored-records'),
    short: interop('crash --kills=1-5'),
    sources: LOGS,
    needs: LIBRDKAFKA,
  },
  {
    name: 'cluster',
    covers: 'runs three nodes under faults and at full load (MINUTES=10 runs longer)',
    command: interop('cluster full-load --seed=$SEED --minutes=${MINUTES:-1}'),
    short: interop('cluster --seed=$SEED --minutes=0.25'),
    sources: [...REPLICATION, 'src/net/link.ts', 'src/cli/cluster/'],
    needs: [...JAVA, ...LIBRDKAFKA],
  },
  {
    name: 'cluster-faults',
    covers: 'compares three nodes with three of Apache Kafka under the same lasting faults',
    command: tsx('test/e2e/cluster-faults/main.ts'),
    short: tsx('test/e2e/cluster-faults/main.ts below-min-isr'),
    sources: [...REPLICATION, 'src/broker/machine/', 'src/broker/coordinator/', 'src/net/link.ts'],
    needs: JAVA,
  },
  {
    name: 'hand-over',
    covers: `hands clusters over to Apache Kafka ${KAFKA_RELEASE}, 4.3 and 4.0 and back, under load`,
    command: interop('hand-over'),
    short: interop('hand-over --scenario=alone-secure'),
    sources: ['src/cli/cluster/', 'src/broker/raft/'],
    needs: [...JAVA, ...LIBRDKAFKA],
  },
  {
    name: 'client',
    covers: "tests Samsa's client with a recreated topic, and with Apache Kafka 2.8.2 and 1.0.2",
    command: interop('recreated-topic old-brokers'),
    short: interop('old-brokers --brokers=2.8.2'),
    sources: ['src/client/', 'src/addons/mirror/source.ts'],
    needs: JAVA,
  },
  {
    name: 'mirror',
    covers: `mirrors Apache Kafka ${KAFKA_RELEASE} over SASL_SSL as a read-only user`,
    command: interop('mirror'),
    sources: ['src/addons/mirror/', 'src/cli/mirror/', 'src/broker/assembly/mirror-target.ts'],
    needs: [...JAVA, 'kcat'],
  },
  {
    name: 'logs',
    covers: "checks that Apache Kafka's code reads and compacts Samsa's logs",
    command: interop('logs cleaners --seed=$SEED'),
    short: interop('logs cleaners --seed=$SEED --seeds=4'),
    sources: [...LOGS, 'src/cli/log/'],
    needs: JAVA,
  },
  {
    name: 'limits',
    covers: 'tests idle, slow and malformed connections, and 5,000 unfinished ones on each port',
    command: interop('limits'),
    short: interop('limits --scenario=pipelined,garbage,announcements'),
    sources: ['src/net/', 'src/broker/quotas/'],
  },
  {
    name: 'scale',
    covers: 'runs 10,000 partitions, and 2,000 partitions with 256 file descriptors',
    command: interop('descriptors many'),
    short: interop('descriptors'),
    sources: [...LOGS, 'src/net/'],
  },
  {
    name: 'full-disk',
    covers: 'fills a real 48 MB disk with real clients',
    command: interop('full-disk'),
    sources: LOGS,
    needs: ['root', ...LIBRDKAFKA],
  },
  {
    name: 'mqtt',
    covers: 'sends 100,000 MQTT messages and commands with real clients while processes are killed',
    command: interop('mqtt'),
    short: interop("mqtt --scenario='messages through the own port'"),
    sources: ['src/addons/mqtt/', 'src/cli/mqtt/', 'src/cli/shared/servers/mqtt-'],
    needs: ['kcat', 'mosquitto', 'python:paho.mqtt'],
    fullNeeds: [...JAVA, 'go'],
  },
  {
    name: 'security',
    covers: "tests TLS and SASL with eight clients, and compares rejections with Apache Kafka's",
    command: interop('security', 'cluster --secure --seed=$SEED'),
    short: interop('security --client=confluent-kafka --scenario=SCRAM'),
    sources: [
      'src/security/',
      'src/net/tls-',
      'src/broker/assembly/listener-security.ts',
      'src/broker/handlers/permissions.ts',
    ],
    needs: [...JAVA, ...LIBRDKAFKA],
    fullNeeds: ['go'],
  },
  {
    name: 'exactly-once',
    covers: 'checks that Kafka Streams counts exactly once while brokers are killed',
    command: interop('exactly-once exactly-once-cluster exactly-once-streams --minutes=3'),
    short: interop('exactly-once --minutes=0.2'),
    sources: [
      'src/broker/coordinator/txn/',
      'src/broker/coordinator/transaction-coordinator.ts',
      'src/broker/handlers/admit-writes.ts',
      'storage/producers/',
    ],
    needs: [...JAVA, ...LIBRDKAFKA],
  },
  {
    name: 'groups',
    covers: 'runs all group protocols with real clients while coordinators are killed or isolated',
    command: interop('groups share-groups share-kills share-cut-off cut-off'),
    short: interop('groups --scenario=killed'),
    sources: [
      'src/broker/coordinator/',
      'src/broker/share/',
      'src/broker/handlers/admit-writes.ts',
    ],
    needs: [...JAVA, ...LIBRDKAFKA, 'go'],
  },
  {
    name: 'streams',
    covers: 'checks samsa/streams under kills, with and without its cache, and across an upgrade',
    command: interop(
      'streams-cluster streams-upgrade streams-kills streams-failures streams-cost --seed=$SEED --minutes=${MINUTES:-1}',
      'streams-cluster streams-kills --cache=3000 --seed=$SEED --minutes=${MINUTES:-1}',
    ),
    short: interop('streams-kills --cache=3000 --kills=2 --seed=$SEED'),
    sources: ['src/addons/streams/', 'src/client/'],
  },
  {
    name: 'streams-state',
    covers: 'checks samsa/streams with 1 GB on disk, standbys and the streams protocol',
    command: interop(
      'streams-state streams-kills streams-upgrade --state=disk --seed=$SEED',
      'streams-cluster --state=disk --protocol=streams --seed=$SEED --minutes=${MINUTES:-1}',
    ),
    short: interop('streams-state --state=disk --keys=40000'),
    sources: [
      'src/addons/streams/state/',
      'src/addons/streams/runtime/',
      'src/client/streams-group-member.ts',
    ],
  },
  {
    name: 'operators',
    covers: "compares windows and joins with Java's TopologyTestDriver, with and without the cache",
    command: tsx('test/e2e/streams-operators/seeds.ts --seed $SEED'),
    short: tsx('test/e2e/streams-operators/seeds.ts --seed $SEED --seeds 3'),
    sources: ['src/addons/streams/dsl/', 'src/addons/streams/state/'],
    needs: JAVA,
    skipsBuild: true,
  },
  {
    name: 'topologies',
    covers: "compares 4,000 random topologies with Java's TopologyTestDriver and with a model",
    command: tsx('test/e2e/streams-operators/random.ts --seed $SEED'),
    short: tsx('test/e2e/streams-operators/random.ts --seed $SEED --seeds 200'),
    sources: ['src/addons/streams/'],
    needs: JAVA,
    skipsBuild: true,
  },
  {
    name: 'backlog',
    covers: 'checks that windows lose none of a million waiting records after a repartition topic',
    command: tsx('bench/backlog/main.ts'),
    sources: ['src/addons/streams/runtime/', 'src/client/fetcher.ts'],
  },
  {
    name: 'lab',
    covers: 'runs every lesson, 200 random runs and random clicks in two browsers',
    command: tsx('test/e2e/lab/main.ts --seed $SEED'),
    short: tsx('test/e2e/lab/main.ts chromium --only lessons'),
    sources: ['src/addons/lab/', 'src/addons/ui/', 'scripts/pages.mjs'],
    needs: ['chromium'],
    fullNeeds: ['firefox-esr'],
  },
  {
    name: 'site',
    covers: 'builds the documentation site below a path prefix, and uses it in Chromium',
    command: `npm run docs -- --build-only --base /samsa/ && npm --prefix site run check && ${tsx('test/e2e/site/main.ts')}`,
    sources: ['site/', 'docs/', 'README.md'],
    needs: ['chromium'],
  },
  {
    name: 'lessons',
    covers: 'runs the lessons with 200 simulated learners, and their commands in a terminal',
    command: `SEEDS=200 npx vitest run test/addons/lab/learner.test.ts && ${tsx('test/e2e/lab/terminal.ts')}`,
    short: `SEEDS=$SEED-$((SEED + 1)) npx vitest run test/addons/lab/learner.test.ts && ${tsx('test/e2e/lab/terminal.ts 01 03 05 08')}`,
    sources: [
      'src/addons/lab/',
      'src/cli/cluster/',
      'src/cli/consume/',
      'src/cli/groups/',
      'src/cli/learn/',
      'src/cli/produce/',
      'src/cli/topics/',
    ],
  },
  {
    name: 'demos',
    covers: 'runs the example applications and checks their results',
    command: 'bash examples/verify.sh',
    short: 'bash examples/verify.sh taxi commit-log',
    sources: [
      'src/addons/streams/',
      'src/broker/consumers/',
      'src/broker/findings/',
      'src/broker/flow/',
      'examples/',
    ],
  },
  {
    name: 'example-projects',
    covers:
      'runs and copies the TypeScript examples from a tarball, Git and a clone, and uses their pages',
    command: `${tsx('test/e2e/package/examples.ts')} && ${tsx('test/e2e/package/example-pages.ts')}`,
    short: tsx('test/e2e/package/examples.ts tarball'),
    sources: [
      'src/cli/example/',
      'scripts/examples.mjs',
      'examples/lib/',
      'examples/activity/',
      'examples/smart-meter/',
      'examples/three-brokers/',
    ],
    fullNeeds: ['chromium'],
  },
  {
    name: 'registry',
    covers: "tests the registry with Confluent's serializers, Debezium and Apicurio, and the proxy",
    command: tsx(
      'test/e2e/schema-registry/main.ts',
      'test/e2e/schema-registry/verdicts/sizes.ts',
      'test/e2e/schema-registry/verdicts/main.ts --seed $SEED',
      'test/e2e/rest-proxy/main.ts',
    ),
    short: tsx(
      'test/e2e/schema-registry/verdicts/main.ts --seed $SEED --pairs 100',
      'test/e2e/rest-proxy/main.ts',
    ),
    sources: [
      'src/addons/registry/',
      'src/addons/rest-proxy/',
      'src/cli/rest-proxy/',
      'src/net/rest/',
    ],
    needs: JAVA,
    fullNeeds: ['go', 'python3'],
  },
  {
    name: 'console',
    covers: 'tests the console in Chromium, against Samsa and Apache Kafka',
    command: tsx(
      'test/e2e/web-pages/main.ts',
      'test/e2e/web-pages/large.ts',
      'test/e2e/web-pages/many-topics.ts',
      'test/e2e/web-pages/cost.ts',
    ),
    short: tsx(
      "test/e2e/web-pages/main.ts samsa 'a newcomer' 'schemas: records' 'text of records stays' " +
        "'map: follows'",
    ),
    sources: [
      'src/addons/console/',
      'src/addons/record-search/',
      'src/addons/ui/',
      'src/broker/flow/',
      'src/cli/console/',
      'src/cli/process/console-',
      'scripts/pages.mjs',
    ],
    needs: ['chromium'],
    fullNeeds: JAVA,
  },
  {
    name: 'trace',
    covers: 'opens the traces of typical failing tests in Chromium',
    command: tsx('test/e2e/web-pages/trace.ts'),
    sources: ['src/addons/trace/', 'src/testing/trace/', 'src/addons/ui/', 'scripts/pages.mjs'],
    needs: ['chromium'],
  },
  {
    name: 'timeline',
    covers: "records, pauses and saves the console's live timeline in Chromium",
    command: tsx('test/e2e/web-pages/timeline.ts'),
    sources: ['src/addons/trace/', 'src/testing/trace/', 'src/addons/console/', 'src/cli/start/'],
    needs: ['chromium'],
  },
  {
    name: 'bench',
    covers: 'compares startup, memory, CPU and latency with Apache Kafka',
    command: 'npm run bench -- --quick',
    short: 'npm run bench -- --quick --workload start --rounds 1',
    sources: [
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
    needs: [...JAVA, 'gcc', 'python:confluent_kafka'],
  },
]
