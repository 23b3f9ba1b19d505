// The last release, and the intended differences between its manual and the present build. After a
// release, name its commit here and empty the list.

/** 0.11.0 */
export const RELEASE = '14658330f'

/**
 * The differences, exactly as main.ts prints them, below the heading of their upgrade step in
 * CHANGELOG.md. For example:
 *
 *   'Pass --limit instead of --max': ['names: samsa consume --max VALUE is missing'],
 */
export const ACCEPTED: Readonly<Record<string, readonly string[]>> = {
  "Pass `--data-dir` to a script's `samsa stop` if a broker in another terminal must keep running.":
    ['-b', '--bootstrap-server'].flatMap((option) => [
      ...'topics produce consume groups transactions flow findings schema-registry rest-proxy console mqtt seed export'
        .split(' ')
        .map(
          (command) =>
            `names: samsa ${command} ${option} VALUE has the default "the broker of samsa run, the project's broker or cluster, or else localhost:9092 unless the project has samsa.yaml" instead of "the broker of samsa run, the project's background broker or cluster, or localhost:9092"`,
        ),
      `names: samsa ready ${option} VALUE has the default "the address configured by the properties file and the environment, or the project's broker" instead of "the address configured by the properties file and the environment, or the project's background broker"`,
    ]),
  'Add `"keySchema": null` to a record whose JSON key must stay plain,': [
    'names: samsa produce --key-schema VALUE has the default "encode JSON objects and arrays with the subject TOPIC-key if it exists, and send other keys as text" instead of "send keys as text"',
  ],
  'Pass `--partitioner` if a copy into another partition count reports "None of the hashes".': [
    `names: samsa produce --partitioner VALUE has the default "the hash that a dump's keys prove, or murmur2" instead of "murmur2"`,
  ],
}
