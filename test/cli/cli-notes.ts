// The rules and limits of commands that are too long for --help. cli-page.ts puts each list into its
// command's section of docs/reference/commands.md.
export const NOTES: Readonly<Record<string, readonly string[]>> = {
  start: [
    '`--detach` waits without a timeout, and fails if a broker with other options is running in the data directory.',
    'Each background broker needs its own port and data directory. With `--memory`, the directory holds only its log and control socket.',
  ],
  env: ['It sets the same address variables as `samsa run`, and none that starts with `SAMSA_`.'],
  status: [
    'If the broker has `log.dirs`, pass the first of them as `--data-dir`.',
    'In the JSON, `state` is `starting`, `running`, `stopping`, `stopped`, `unresponsive` (no response within 5 seconds) or `foreground` (a process without a control socket, such as a mirror, uses the directory). `bootstrapServers` is the address of a running broker.',
    '`status` and `stop` use a control socket in the data directory, or a named pipe on Windows. Only the user who started the broker, or an administrator, can use it.',
  ],
  logs: [
    'The log is `samsa.log` in the data directory. The command also works after the broker has stopped, and exits with code 1 if there is no log.',
    'At 5 MiB, Samsa copies the file over `samsa.log.1` and empties it. On Linux and macOS only you can read both files, because the startup message can contain passwords.',
  ],
  stop: ['The command waits up to 60 seconds for a clean shutdown.'],
  completion: [
    'The names of topics and groups come from the cluster that the command would use, with the options earlier on the line. Shell variables in those options are not expanded.',
    'If the cluster does not respond within one second, no names are offered.',
  ],
  produce: [
    'A line of more than 100 MB ends the command.',
    "Without `--format`, the command rejects JSON that spans several lines, a compressed file, and another tool's dump of a topic.",
    'A string schema keeps the text of a line or key, and other schemas read it as JSON. With a schema option, JSON comes first, as in `"ann"`, and the value `null` is a tombstone. With `--value-schema`, a value must be JSON.',
    'If you type the lines, Ctrl-C first sends those that you have entered.',
    "See [how a record gets its schema](seed-format.md#how-a-record-gets-its-schema). In a record that names no `source`, an ID counts only if it has the same type and name in this registry, and otherwise the subject's latest version applies.",
  ],
  consume: [
    'A terminal gets control characters as escapes, such as `\\u001b`. A pipe gets the exact bytes.',
    'A time is a duration before now (`30s`, `1h30m`, `7d`), a date (`2026-12-24`, `2026-12-24T18:00+01:00`) or epoch milliseconds.',
    '`--regex` takes JavaScript regular expressions, and never matches internal topics. While the command waits for records, it finds new topics and partitions within seconds, and reads them from the beginning.',
    'A text filter searches keys, values and headers, and ignores case. With a schema, a filter sees the decoded record. In an expression, `time` is in UTC. `--filter` cannot be combined with `--group`.',
    '`--group` uses the classic protocol. A partition without a committed offset is read from its end by default.',
    'A closed pipe can end the command before it leaves its group, which delays the next run by up to 45 seconds. `--follow` may notice a closed pipe only at the next record, except on Linux with the `tail` of GNU or a recent uutils.',
  ],
  groups: [
    "A partition without a committed offset shows `-`, adds no lag, and is skipped by `--shift-by`. Deleted records add no lag. A total such as `12+` lacks a partition that has no leader, and is `null` with `--json`. The lag of a share group is the broker's count of unprocessed records.",
    'A reset checks all named groups before it changes any. With `--topic`, it also creates a group that does not exist. An offset outside the partition becomes the nearest valid offset.',
    'A share group is shifted from its stored start offset. If that lies before finished records, the command warns and suggests a value for `--to-offset`.',
    'Without `--topic`, a reset of a streams application covers only its input topics. With the classic protocol, repartition topics are recognized by their names. No reset clears the state of the application.',
  ],
  flow: [
    "A reader's count includes prefetched and aborted records. For batches that the broker sends from a file, it counts offsets, and so also transaction markers and compacted records.",
    'If the console has a password, set `SAMSA_TOKEN`. If [findings are off](findings.md#turn-findings-off), the command exits with code 1.',
  ],
  findings: [
    'The command lists the current problems without waiting, from the latest 200 errors, 100 auto-created topics and 100 lost members. Warnings do not change its exit code.',
    'Like `samsa flow`, it reads `SAMSA_TOKEN`, and exits with code 1 if findings are off.',
  ],
}
