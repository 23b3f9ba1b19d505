// The differences from earlier releases that do not fail the stage.

export interface KnownDifference {
  /** The releases that have the old result. */
  readonly from: readonly string[]
  /** Matches the printed line, which is `GROUP/CASE: ASPECT: OLD -> NEW`. */
  readonly line: RegExp
  /** What changed, and why the old result is not restored. */
  readonly reason: string
  /** Set for a regression that awaits a fix. */
  readonly isOpen?: boolean
}

const DATE = String.raw`"\d{4}-\d\d-\d\d`

/** Matches a filter whose expression and operand together contain all of `parts`. */
const filterWith = (...parts: string[]) =>
  new RegExp(`^filters/(?!text )(?=.*: matches\\.)${parts.map((part) => `(?=.*${part})`).join('')}`)

export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  {
    from: ['0.3.0', '0.4.0'],
    line: /^hooks\/[\w-]+\/setup-writes: (cache: "full"|first: "passes") -> undefined$/,
    reason:
      'The first reset deletes the records that no consumer has fetched. Restoring the old result would break programs written for 0.5.0.',
  },
  {
    from: ['0.3.0', '0.4.0'],
    // A restart that waits for the brokers' old sessions takes longer, and is not accepted.
    line: /^hooks\/[\w-]+\/last-outage: wait until the suite ends: \d+ ms -> [1-4]?\d{3} ms$/,
    reason: 'An outage ends with its test, so the brokers restart before they stop.',
  },
  {
    from: ['0.3.0', '0.4.0'],
    line: /^hooks\/(jest|node-test)\/teardown-flushes: (fired: "1" -> "0"|stored: "0" -> "1")$/,
    reason:
      "Faults end before a suite's afterEach. Restoring the old result would break programs written for 0.5.0.",
  },
  {
    from: ['0.3.0', '0.4.0'],
    line: /^hooks\/pytest\/setup-announces: first: "passes" -> undefined$/,
    reason:
      'The first reset runs the event loop. Restoring the old result would break programs written for 0.5.0.',
  },
  {
    from: ['0.3.0', '0.4.0'],
    line: /^hooks\/spring\/(context-dirtied|classes-(load|save|create)): second: "passes" -> undefined$/,
    reason:
      'A dirtied context gets a new broker, and each class has its own set-up. Restoring the old result would break programs written for 0.5.0.',
  },
  {
    from: ['0.3.0', '0.4.0', '0.5.0', '0.6.0'],
    line: /^translations\/0\.7\.0 by hash: exit code: 1 -> 0$/,
    reason: 'A release cannot use the translation of a lesson that a later release has added.',
  },
  {
    from: ['0.3.0', '0.4.0', '0.5.0', '0.6.0', '0.7.0'],
    line: /^translations\/0\.[89]\.0 by hash: exit code: 1 -> 0$/,
    reason: 'A release cannot use the translation of a lesson that a later release has added.',
  },
  {
    from: ['0.3.0', '0.4.0'],
    line: /^translations\/0\.[34]\.0 by hash: #/,
    reason:
      'A step whose English text has changed is shown in English, because its translation may be out of date.',
  },
  {
    from: ['0.4.0'],
    line: /^commands\/reset offsets after a crash: (exit code: 1 -> 0|output: .* -> .*"crashed +orders)/,
    reason:
      'A disconnected member no longer blocks --reset-offsets. That was a regression in 0.4.0.',
  },
  {
    from: ['0.4.0'],
    line: /^library\/python\/new_client \w+: result\.epoch0: null -> 1$/,
    reason: "A new client's commit is stored after a reset. Losing it was a regression in 0.4.0.",
  },
  {
    from: ['0.4.0'],
    line: /^http\/rest PATCH .*\(unchanged \w+\): (status: 400 -> 200|body\.(error_code|message): .* undefined)/,
    reason:
      'PATCH of a topic accepts unchanged fields, as in 0.3.0. Rejecting them was a regression.',
  },
  {
    from: ['0.4.0'],
    line: /^library\/node\/rejected record: result: \d+ -> 1$/,
    reason: 'A reset no longer delivers a rejected record again. That was a regression in 0.4.0.',
  },
  {
    from: ['0.3.0'],
    line: filterWith(' [<>]=? ', 'null', 'true -> false$'),
    reason:
      'In a filter, null has no order. Restoring the old result would break programs written for 0.4.0.',
  },
  {
    from: ['0.3.0'],
    line: /^filters\/\S+ [<>]=? ("\d+": matches\.|value\.next: matches\."\d+" and )"\d+":/,
    reason:
      'Strings of digits are ordered as numbers. Restoring the old result would break programs written for 0.4.0.',
  },
  {
    from: ['0.3.0'],
    line: filterWith(' [<>=!]=* ', DATE),
    reason:
      'A filter compares a date by value, so that its notation does not matter, and counts records of another type.',
  },
  {
    from: ['0.3.0'],
    line: /^filters\/value\.v\.(includes|\w+With)\(.*: matches\.[-\d.]+: false -> true/,
    reason:
      'A filter finds digits whether they were serialized as a number or as a string. 0.3.0 silently missed the numbers.',
  },
  {
    from: ['0.4.0'],
    line: filterWith(' [<>]=? ', `${DATE}.*${DATE}`, '(Paris|UTC|2020-13-45)', 'false -> true$'),
    reason:
      'Dates that cannot be parsed are ordered as text, as in 0.3.0. Not matching them was a regression.',
  },
  {
    from: ['0.4.0'],
    line: /^filters\/text of 5000 characters: status: 400 -> 200/,
    reason: 'A search text has no length limit, as in 0.3.0. The limit was a regression.',
  },
  {
    from: ['0.3.0'],
    line: /^mqtt\/derived mqtt\.(qos|message-expiry)=.*: live\.0\.(qos|expires):/,
    reason:
      'A record with copied MQTT headers has the default QoS and no expiry, with a warning. Copied headers cannot be told from deliberate ones.',
  },
  {
    from: ['0.3.0'],
    line: /^http\/rest PATCH .*\(unknown field\)/,
    reason: 'PATCH of a topic rejects an unknown field. 0.3.0 reported success and ignored it.',
  },
  {
    from: ['0.3.0', '0.4.0'],
    line: /^commands\/produce once for each line: (one partition: true|warning: .*random partition)/,
    reason:
      'samsa produce starts at a random partition, and a warning names the remedy. Restoring the old result would break programs written for 0.4.0.',
  },
  {
    from: ['0.3.0'],
    line: /^library\/nesting\/subtests/,
    reason:
      "Subtests share their parent's broker state, because a reset must not delete a running test's records.",
  },
  {
    from: ['0.3.0'],
    line: /^library\/python\/second_member consumer: wait/,
    reason:
      'A second KIP-848 consumer waits for the heartbeat of the first. Restoring the old result would break programs written for 0.4.0.',
  },
  {
    from: ['0.3.0'],
    line: /^suites\/.*-fault: records: \["(rejected,)+second"\] -> \["second"\]$/,
    reason:
      'A retried record no longer reaches the next test, whose result must not depend on earlier tests.',
  },
  {
    from: ['0.3.0'],
    line: /^suites\/(pytest|spring).*-open: (wait until second starts|warning: [^|]*stopped waiting for group (r|reader) [^|]*$)/,
    reason:
      'Without assumeFinished, a reset waits for a consumer that no longer polls, because it may still be processing a record.',
  },
  {
    from: ['0.3.0'],
    line: /^library\/python\/finished_tests \w+: wait/,
    reason:
      'Without assumeFinished, a reset waits for 250 ms of silence, because the application may still be working.',
  },
  {
    from: ['0.9.0'],
    line: /^packages\/python\/\w+: test_(a_failure_names_the_fixtures_that_ran|kept_records_last_as_long)/,
    reason:
      'These tests match the wording of two hints about the set-up, which one guess has replaced.',
  },
]
