// Lists the files and programs in Samsa's image. test/docker/prepare-image.test.ts compares the
// paths with those that docker/bin/prepare-image creates, and the `compose` stage looks for the
// system's programs in a built image.
import path from 'node:path'

export const PACKAGE_FOLDER = '/usr/local/lib/node_modules/samsa'
export const HOME_FOLDER = '/home/node'
export const START_SCRIPT = '/etc/confluent/docker/run'
/** The start script reads the first of these files that exists. */
export const SERVER_PROPERTIES = [
  '/mnt/shared/config/server.properties',
  '/bitnami/kafka/config/server.properties',
]

export const FOLDER_LINKS: Readonly<Record<string, string>> = {
  '/bin': '/usr/bin',
  '/home/node/bin': `${PACKAGE_FOLDER}/bin`,
  '/home/node/opt': '/opt',
  '/kafka/bin': `${PACKAGE_FOLDER}/bin`,
  '/opt/bitnami/kafka': PACKAGE_FOLDER,
  '/opt/kafka': PACKAGE_FOLDER,
}

/** The folders that the broker's user owns. A new volume at one of them is writable too. */
export const WRITABLE_FOLDERS = wordsOf(`
  /bitnami /bitnami/kafka /bitnami/kafka/data /data /etc/confluent /etc/confluent/docker /etc/kafka
  /etc/kafka/docker /home/appuser /kafka /kafka/data /kafka/kafka-logs /mnt/shared
  /mnt/shared/config /tmp/kafka-logs /tmp/kraft-combined-logs /var/lib/kafka /var/lib/kafka/data
  /var/lib/samsa /var/lib/zookeeper /var/lib/zookeeper/data /var/lib/zookeeper/log
  ${PACKAGE_FOLDER}/config ${PACKAGE_FOLDER}/config/kraft`)

/** The scripts in the package's bin folder, without the suffix `.sh`. */
const KAFKA_SCRIPTS = wordsOf(`
  kafka-acls kafka-broker-api-versions kafka-client-metrics kafka-cluster kafka-configs
  kafka-console-consumer kafka-console-producer kafka-consumer-groups kafka-consumer-perf-test
  kafka-delegation-tokens kafka-delete-records kafka-dump-log kafka-features kafka-get-offsets
  kafka-groups kafka-leader-election kafka-log-dirs kafka-metadata-quorum kafka-producer-perf-test
  kafka-reassign-partitions kafka-server-start kafka-server-stop kafka-share-groups kafka-storage
  kafka-streams-groups kafka-topics zookeeper-server-start zookeeper-server-stop`)
const SHARED_PROGRAMS = [
  ...KAFKA_SCRIPTS.flatMap((name) => [name, `${name}.sh`]),
  ...wordsOf('cub kafka-rest-start nc samsa schema-registry-start'),
]
const STEPS = wordsOf('bash-config configure configureDefaults ensure launch run')

/** The files that Samsa adds to the base image, as far as a Compose file may name them. */
export const IMAGE_FILES = [
  ...wordsOf('/__cacert_entrypoint.sh /entrypoint.sh /run.sh /etc/kafka/kafka.properties'),
  ...inFolder('/etc/confluent/docker', STEPS),
  ...inFolder('/etc/kafka/docker', STEPS),
  ...inFolder('/opt/bitnami/scripts/kafka', wordsOf('entrypoint.sh launch run run.sh setup.sh')),
  ...inFolder('/usr/bin', SHARED_PROGRAMS),
  ...inFolder('/usr/local/bin', [...SHARED_PROGRAMS, 'curl']),
  ...wordsOf('entrypoint health init probe role run run-steps volume').map(
    (name) => `/usr/local/bin/samsa-${name}`,
  ),
  ...KAFKA_SCRIPTS.map((name) => `${PACKAGE_FOLDER}/bin/${name}.sh`),
  ...wordsOf('consumer kraft/server producer server server-1 server-2 zookeeper').map(
    (name) => `${PACKAGE_FOLDER}/config/${name}.properties`,
  ),
  `${PACKAGE_FOLDER}/config/samsa.schema.json`,
]

/** The programs of Debian's minimal system that scripts use. */
export const SYSTEM_PROGRAMS = wordsOf(`
  awk base64 basename bash cat chgrp chmod chown cmp comm cp cut date dd df diff dirname du echo
  egrep env expr false fgrep find getent grep gzip head hostname id install ln ls md5sum mkdir
  mkfifo mktemp mv nice nohup nproc od paste perl printenv printf pwd readlink realpath rev rm rmdir
  sed seq setsid sh sha256sum shuf sleep sort stat stdbuf sync tac tail tar tee test timeout tini
  touch tr true uname uniq wc which whoami xargs yes`)

const SYSTEM_FILES = [...inFolder('/usr/bin', SYSTEM_PROGRAMS), '/usr/local/bin/node']

/** Whether the image has this file or folder. `file` must come from `withoutLinks`. */
export function isInImage(file: string): boolean {
  return [...IMAGE_FILES, ...SYSTEM_FILES, ...WRITABLE_FOLDERS].some((one) => contains(file, one))
}

/** Normalizes an absolute path, and follows the image's links to folders. */
export function withoutLinks(file: string): string {
  return path.posix
    .normalize(file)
    .split('/')
    .reduce((parent, name) => {
      const child = path.posix.join(parent, name)
      return FOLDER_LINKS[child] ?? child
    }, '/')
}

export function contains(directory: string, file: string): boolean {
  return `${file}/`.startsWith(path.posix.join(directory, '/'))
}

function inFolder(folder: string, names: readonly string[]): string[] {
  return names.map((name) => `${folder}/${name}`)
}

function wordsOf(text: string): string[] {
  return text.trim().split(/\s+/)
}
