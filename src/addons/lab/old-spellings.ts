// Converts the older spellings of `do:` and `check:` lines, which teachers' files may still use, to
// the standard spellings. The rules also match placeholders such as {1}, so they convert the keys
// of a phrase book too. A rule therefore must keep its values in the same order.

type Rule = readonly [old: RegExp, standard: string]

const ACTION_RULES: readonly Rule[] = [
  [/^cut (\d to \d)$/, 'cut the link from $1'],
  [/^mend (\d to \d)$/, 'restore the link from $1'],
  [/^power (?!off )/, 'power off '],
  [/^(fill|free) (?!the disk of )/, '$1 the disk of '],
  [/^clean$/, 'clean the logs'],
  [/^lose the answer to the producer$/, 'drop the produce response'],
  [/^give (\S+) (\d+ partitions?)$/, 'alter $1 to $2'],
  [/^leave all of /, 'close all consumers in group '],
  [/^leave /, 'close '],
  [/^(close|crash) a consumer of /, '$1 a consumer in group '],
  [/^rewind /, 'reset the offsets of '],
  [/^(run .+), it (sums|counts) /, '$1 that $2 '],
  [/^(set \S+) of /, '$1 for '],
  [/^((?:add|change) .+, )it commits (before|after)\b/, '$1commit $2 processing'],
  [/^((?:add|change) .+, )it commits by time/, '$1enable.auto.commit=true'],
  [/^((?:add|change) .+, )it commits never/, '$1never commit'],
  [/^((?:add|change) .+, )it needs (\d+) ms/, '$1$2 ms per record'],
  [/^((?:add|change) .+, )it works in the background/, '$1process asynchronously'],
  [/^((?:add|change) .+, )it reads /, '$1subscribe to '],
]

const CHECK_RULES: readonly Rule[] = [
  [/" is refused$/, '" is rejected'],
  [/" is failed$/, '" has failed'],
  [/" is sending$/, '" is in flight'],
  [/" is stored once for each write$/, '" has no duplicates'],
  [/^no write is on its way$/, 'no write is in flight'],
  [/^an answer to the producer was lost$/, 'a produce response was lost'],
  [/^fewer partitions were refused$/, 'a partition decrease was rejected'],
  [/^a change of partitions was refused$/, 'a partition change was rejected'],
  [/^(\S+) begins after 0$/, 'the log start offset of $1 is above 0'],
  [/^(\S+) node(s?) (is|are) in sync with (\S+)$/, '$1 replica$2 of $4 $3 in sync'],
  [/^(the link from \S+ to \S+ is) whole$/, '$1 up'],
  [/^(\S+) votes have failed$/, '$1 elections have failed'],
  [/^(group \S+ has only) living members$/, '$1 live members'],
  [/^(group \S+ has) another coordinator$/, '$1 a new coordinator'],
  [/^(group \S+ has) done a record twice$/, '$1 processed a duplicate'],
  [/^(group \S+ has) done /, '$1 processed '],
  [/^(group .+ beyond its) commit$/, '$1 committed offset'],
  [/^(group \S+ has) missed a record$/, '$1 skipped a record'],
  [/^(group \S+ has committed \S+) (records?) too early$/, '$1 unprocessed $2'],
  [/^(group \S+ has committed all) that it has done$/, '$1 processed records'],
  [/^(group \S+ has committed) (\S+) or more of /, '$1 offset $2 or later in '],
  [/^(group \S+) was too slow /, '$1 exceeded max.poll.interval.ms '],
  [/^(group \S+) was refused a commit$/, '$1 had a commit rejected'],
  [/^(group \S+) is rewound$/, '$1 had its offsets reset'],
  [/^(a|every|the newest) consumer of /, '$1 consumer in group '],
  [/^(a consumer .+ (?:has|with)) a partition$/, '$1 an assigned partition'],
  [/^(a consumer .+ has no) partition$/, '$1 assigned partition'],
  [/^(a consumer .+ commits (?:before|after))$/, '$1 processing'],
  [/^(a consumer .+) commits by time$/, '$1 uses auto commit'],
  [/^(a consumer .+) commits never$/, '$1 never commits'],
  [/^(a consumer .+) works in the background$/, '$1 processes asynchronously'],
  [/^(a consumer .+) stands at the end$/, '$1 is at the log end'],
  [/^((?:a|every) consumer .+) needs (\S+) ms$/, '$1 takes $2 ms per record'],
  [/^(a consumer .+|\S+) is working$/, '$1 is processing'],
  [/^(\S+) is dead$/, '$1 has crashed'],
  [/^(\S+) is left$/, '$1 has left'],
]

/** Returns the standard spelling of a `do:` line that has no `when` or `unless` clause. */
export function standardAction(line: string): string {
  return applyRules(ACTION_RULES, line)
}

/** Returns the standard spelling of a `check:` line. */
export function standardCheck(line: string): string {
  return applyRules(CHECK_RULES, line)
}

function applyRules(rules: readonly Rule[], line: string): string {
  return rules.reduce((text, [old, standard]) => text.replace(old, standard), line)
}
