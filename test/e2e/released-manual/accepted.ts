// The last release, and the intended differences between its manual and the present build. After a
// release, name its commit here and empty the list.

/** 0.10.0 */
export const RELEASE = 'ad3478b5'

/**
 * The differences, exactly as main.ts prints them, below the heading of their upgrade step in
 * CHANGELOG.md. For example:
 *
 *   'Pass --limit instead of --max': ['names: samsa consume --max VALUE is missing'],
 */
export const ACCEPTED: Readonly<Record<string, readonly string[]>> = {
  'Pass `-b` to reach `localhost:9092` from a project with its own broker.': [
    ...'topics produce consume groups transactions flow findings schema-registry rest-proxy console mqtt seed export'
      .split(' ')
      .flatMap((command) =>
        ['-b', '--bootstrap-server'].map(
          (option) =>
            `names: samsa ${command} ${option} VALUE has the default "the broker of samsa run, the project's background broker or cluster, or localhost:9092" instead of "localhost:9092"`,
        ),
      ),
    'names: samsa seed --schema-registry VALUE has the default "the registry of the project\'s broker" instead of "none"',
    'names: samsa status -d VALUE has the default "the project\'s samsa-data" instead of "./samsa-data"',
    'names: samsa status --data-dir VALUE has the default "the project\'s samsa-data" instead of "./samsa-data"',
    'names: samsa logs -d VALUE has the default "the project\'s samsa-data" instead of "./samsa-data"',
    'names: samsa logs --data-dir VALUE has the default "the project\'s samsa-data" instead of "./samsa-data"',
    'names: samsa stop -d VALUE has the default "the project\'s samsa-data" instead of "./samsa-data"',
    'names: samsa stop --data-dir VALUE has the default "the project\'s samsa-data" instead of "./samsa-data"',
    'names: samsa ready -b VALUE has the default "the address configured by the properties file and the environment, or the project\'s background broker" instead of "the address configured by the properties file and the environment"',
    'names: samsa ready --bootstrap-server VALUE has the default "the address configured by the properties file and the environment, or the project\'s background broker" instead of "the address configured by the properties file and the environment"',
  ],
  'Pass `--max 1000` to export a sample.': [
    'names: samsa export -n VALUE has the default "all records" instead of "1000"',
    'names: samsa export --max VALUE has the default "all records" instead of "1000"',
  ],
  'Pass `--schema-registry URL` to export records with schema IDs.': [
    'names: samsa export --schema-registry VALUE has the default "the registry of the project\'s broker" instead of "none"',
  ],
  // Maven 3.10, which comes with these toolchains, logs its own verdict at another level.
  'Use Python 3.15 for the Python package, and Java 25 for the Java package.': [
    'java: java does not print: [INFO] BUILD FAILURE',
  ],
  'Pull `node:26-alpine` for the relay.': [
    'names: samsa run --relay-image VALUE has the default "node:26-alpine" instead of "node:22-alpine"',
  ],
  'Read camelCase names from the REST proxy.': [
    'names: samsa start --rest-protobuf-json VALUE has the default "standard" instead of "declared"',
  ],
  'Save files as UTF-8': [
    'names: samsa produce --encoding VALUE has the default "UTF-8, or by its byte order mark" instead of "UTF-8 or UTF-16"',
  ],
}
