// Lists and rewrites the copies of KAFKA_VERSION in files that cannot import it.
import { readdirSync, readFileSync } from 'node:fs'

const APACHE = 'test/e2e/apache-kafka'
const MATRIX = 'test/e2e/real-clients/matrix'
const JAVA_CLIENTS = `${MATRIX}/programs/java`
const RELEASES_POM = `${APACHE}/releases/pom.xml`

/** Matches the version of a POM and of its Kafka dependencies. */
const IN_POM =
  /(?<=>(?:org\.apache\.kafka|samsa\.\w+)<\/groupId>\s*<artifactId>[^<]+<\/artifactId>\s*<version>)\d+\.\d+\.\d+/g
const versionAfter = (name: string): RegExp => new RegExp(`(?<=${name} )\\d+\\.\\d+\\.\\d+`, 'g')

/** The pattern that finds the copies in each file. Some files also name older versions. */
const COPIES: Readonly<Record<string, RegExp>> = {
  'bench/README.md': versionAfter('(?:Apache Kafka|Kafka Streams)'),
  'bench/libraries/workers/kafka-streams/pom.xml': IN_POM,
  'docs/guides/java.md': IN_POM,
  'docs/guides/spark-flink-connect.md': /(?<=connect-file-)\d+\.\d+\.\d+/g,
  'examples/five-apis/README.md': versionAfter('(?:Apache Kafka|Kafka Streams)'),
  'examples/five-apis/java/pom.xml': IN_POM,
  'examples/five-apis/run.sh': versionAfter('Kafka (?:Streams|Connect)'),
  'examples/five-apis/worker/pom.xml': IN_POM,
  'examples/testing/junit/pom.xml': IN_POM,
  'examples/wordcount-java/README.md': versionAfter('Kafka Streams'),
  'examples/wordcount-java/pom.xml': IN_POM,
  'examples/wordcount-java/run.sh': versionAfter('Kafka Streams'),
  'exercises/manifests/pom.xml': IN_POM,
  'test/e2e/frameworks/streams/pom.xml': IN_POM,
  'test/e2e/guides/integrations/pom.xml': IN_POM,
  'test/e2e/streams-operators/pom.xml': IN_POM,
  // This file has a literal, so that its fingerprint in apache.json changes with the version.
  [`${MATRIX}/applications/word-count.ts`]: versionAfter('Kafka Streams'),
  [`${MATRIX}/applications/word-count/pom.xml`]: IN_POM,
}

export interface VersionChanges {
  /** The new text of each outdated file, by its current path. */
  readonly edits: ReadonlyMap<string, string>
  /** The new path of each file or folder that is named after the version. Apply `edits` first. */
  readonly renames: ReadonlyMap<string, string>
}

/** Returns the changes that update the copies to `version`. It writes nothing. */
export function changesFor(version: string): VersionChanges {
  const newestIn = (folder: string): string => newestOf(readdirSync(folder).join())
  const pom = `${APACHE}/pom-${newestIn(APACHE)}.xml`
  const client = `${JAVA_CLIENTS}/${newestIn(JAVA_CLIENTS)}`
  const copies = {
    ...COPIES,
    [pom]: IN_POM,
    [`${client}/pom.xml`]: IN_POM,
    [`${client}/ByVersion.java`]: versionAfter('kafka-clients'),
    [RELEASES_POM]: IN_POM,
  }
  const edits = new Map<string, string>()
  for (const [file, pattern] of Object.entries(copies)) {
    const text = readFileSync(file, 'utf8')
    if (text.match(pattern) === null) {
      throw new Error(`${file} has no Kafka version. Update scripts/kafka-version-copies.ts.`)
    }
    const updated =
      file === RELEASES_POM ? withRelease(text, version) : text.replaceAll(pattern, version)
    if (updated !== text) edits.set(file, updated)
  }
  const renames = [
    [pom, `${APACHE}/pom-${version}.xml`],
    [client, `${JAVA_CLIENTS}/${version}`],
  ] as const
  return { edits, renames: new Map(renames.filter(([from, to]) => from !== to)) }
}

/** Adds the jars of a new release to the POM behind samsa.like. A patch replaces its predecessor. */
function withRelease(pom: string, version: string): string {
  const newest = newestOf(pom.match(IN_POM)!.join())
  const lines = pom.split('\n')
  const isNewest = (line: string): boolean => line.match(IN_POM)?.[0] === newest
  const old = lines.filter(isNewest).join('\n')
  const updated = old.replaceAll(IN_POM, version)
  const isPatch = newest.split('.', 2).join() === version.split('.', 2).join()
  return pom.replace(old, isPatch ? updated : `${old}\n${updated}`)
}

function newestOf(text: string): string {
  const versions = text.match(/\d+\.\d+\.\d+/g)!
  return versions
    .toSorted((one, other) => one.localeCompare(other, 'en', { numeric: true }))
    .at(-1)!
}
