// The last release, and the intended differences between its manual and the present build. After a
// release, name its commit here and empty the list.

/** 0.12.0 */
export const RELEASE = '1f4334e20'

/**
 * The differences, exactly as main.ts prints them, below the heading of their upgrade step in
 * CHANGELOG.md. For example:
 *
 *   'Pass --limit instead of --max': ['names: samsa consume --max VALUE is missing'],
 */
export const ACCEPTED: Readonly<Record<string, readonly string[]>> = {
  'Set `project: false`, or pass `--no-project` to `samsa embed`, if a fixture must ignore `samsa.yaml`.':
    ['run -t', 'run --topic', 'embed -t', 'embed --topic'].map(
      (option) =>
        `names: samsa ${option} VALUE has the default "by default with the project's layout or 1 partition" instead of "with 1 partition by default"`,
    ),
  'Pass `--format lines`, or set `"keySchema": null` or `"valueSchema": null` in a record, to store text unchanged in a topic that has a subject.':
    [
      'names: samsa produce --key-schema VALUE has the default "the subject TOPIC-key, if it exists" instead of "encode JSON objects and arrays with the subject TOPIC-key if it exists, and send other keys as text"',
    ],
}
