// Phrase books are keyed by the English text, so rewording a text would drop its translation from
// every teacher's phrase book. When you reword a text, add the old and the new wording here. Both
// must have the same placeholders in the same order.

/** The current wording of each text, by its older wording. */
export const RENAMED_PHRASES: ReadonlyMap<string, string> = new Map([
  [
    '{1} is lost: it was acknowledged, but the new leader, node {2}, never received it',
    '{1} was acknowledged, but the new leader, node {2}, never received it',
  ],
  ['node {1} loses power', 'power off node {1}'],
  ['let node {1} go on', 'resume node {1}'],
  ['{1} joins the group {2}', 'add {1} to group {2}'],
  [
    '{1} joins the group {2} with the consumer protocol',
    'add {1} to group {2} with the consumer protocol',
  ],
  ['change the consumers of {1}', 'reconfigure the consumers in group {1}'],
  ['rewind the group {1}', 'reset the offsets of group {1}'],
  ['all consumers of {1} leave', 'close all consumers in group {1}'],
  ['{1} leaves', 'make {1} leave its group'],
  ['{1} crashes', 'crash {1}'],
  ['mend the link from {1} to {2}', 'restore the link from {1} to {2}'],
  ['lose a message', 'drop a message'],
  [
    'create topic {1}, 1 partition on {2} nodes',
    'create topic {1} with 1 partition and replication factor {2}',
  ],
  [
    'create topic {1}, {2} partitions on {3} nodes',
    'create topic {1} with {2} partitions and replication factor {3}',
  ],
  ['set the partitions of {1} to {2}', 'change the partition count of {1} to {2}'],
  ['{1} starts: it sums {2} into {3}', 'start {1}, which sums {2} into {3}'],
  ['{1} starts: it counts {2} into {3}', 'start {1}, which counts {2} into {3}'],
  ['{1}, in {2}', '{1}, in transaction {2}'],
  ['deletion of {1}', 'tombstone for {1}'],
  ['nobody leads', 'no leader'],
  ['node {1} leads, epoch {2}, in sync: {3}', 'leader: node {1}, epoch {2}, ISR: {3}'],
  ['no answer', 'no response'],
  ['refused', 'rejected'],
  ['on its way', 'in flight'],
  ['refused for now', 'rejected, retrying'],
  ['waits: no controller', 'waiting (no controller)'],
  ['waits for an answer', 'waiting for a response'],
  ['sent, not asked', 'sent with acks=0'],
  ['acknowledged, and lost', 'acknowledged but lost'],
  ['dead', 'down'],
  ['working', 'processing'],
  ['thrown out', 'poll timeout'],
  ['answer: {1}', 'response: {1}'],
  ['write 1 record, acks={1}', 'produce 1 record, acks={1}'],
  ['write {1} records, acks={2}', 'produce {1} records, acks={2}'],
  ['the write is refused', 'write rejected'],
  ['anything new? the same as before', 'fetch (offsets unchanged)'],
  ['anything new? from offset {1}', 'fetch from offset {1}'],
  ['nothing new', 'no new records'],
  ['no records; replicated up to {1}', 'no records, high watermark {1}'],
  ['would you vote for me in term {1}?', 'pre-vote request, term {1}'],
  ['vote for me in term {1}?', 'vote request, term {1}'],
  ['yes, you have my vote', 'vote granted'],
  ['no', 'vote rejected'],
  ['in sync are now {1}', 'change the ISR to {1}'],
  ['the replicas in sync are noted', 'response to the ISR change'],
  ['has no partition', 'no partition assigned'],
  ['next {1}, lag {2}', 'position {1}, lag {2}'],
  ['commits before the work', 'commits before processing'],
  ['{1} s a record', '{1} s per record'],
  ['works in the background', 'processes asynchronously'],
  [
    'It says goodbye, so the others take over at once',
    'Close the consumer cleanly, so that the group rebalances immediately',
  ],
  [
    'It ends without a word, as by kill -9',
    'Simulate a crash (kill -9): the consumer stops without notifying its group',
  ],
  ['Its table is empty.', 'The table is empty.'],
  ['Begin again', 'Begin transaction'],
  ['For each key it', 'Aggregation per key'],
  ['adds up the values', 'sum of values'],
  ['counts the records', 'record count'],
  ['Of', 'Input topic'],
  ['Writes changes to', 'Output topic'],
  [
    'It needs a second topic for its results.',
    'Create a second topic first, to use as the output topic.',
  ],
  ['What is different', 'Differences between the runs'],
  ['At this moment both are the same.', 'The two runs do not differ at this moment.'],
  ['Group', 'Group (group.id)'],
  ['Reads', 'Topic'],
  ['Commits', 'Commit offsets'],
  ['after the work', 'after processing'],
  ['before the work', 'before processing'],
  ['by time (auto commit)', 'automatically (auto commit)'],
  ['Partitions are shared out by', 'Partitions assigned by'],
  ['Needs for a record', 'Processing time per record'],
  ['All consumers of {1}', 'All consumers in group {1}'],
  ['Change', 'Apply'],
  ['All leave', 'Close all'],
  [
    'Sets the committed offsets to the oldest records',
    "Reset the group's committed offsets to the earliest offsets",
  ],
  ['Rewind', 'Reset offsets'],
  [
    'This moment was shared from Samsa {1}; here runs {2}. It may have gone another way.',
    'This link was created with Samsa {1}, but this lab runs Samsa {2}. The replay may differ from the original run.',
  ],
  [
    'This address was cut on its way: the shared moment cannot be shown.',
    'This link is incomplete or damaged, so the shared run cannot be shown.',
  ],
  ['There is no lesson “{1}” here.', 'Lesson “{1}” was not found.'],
  [
    'This lesson cannot go to that step by itself, so it begins again.',
    'The lab could not replay the lesson up to the requested step, so the lesson has restarted.',
  ],
  ['The connection breaks before it arrives', 'Break the connection before this message arrives'],
  ['Lose it', 'Drop message'],
  [
    'As on the wire, version {1}.',
    "These are the message's fields as they were sent over the network (API version {1}).",
  ],
  ['Record {1} of {2}', 'Record at offset {1} of {2}'],
  [
    'Node {1} does not have it at this moment.',
    'Node {1} does not have this record at this moment.',
  ],
  ['none: a tombstone', 'null (tombstone)'],
  ['Producer id', 'Producer ID'],
  ['Find a word', 'Search the glossary'],
  ['No word here is called that.', 'No matching term.'],
  ['See it', 'Show in a lesson'],
  ['More for the group {1}', 'Actions for group {1}'],
  ['{1} done again', 'duplicates: {1}'],
  ['{1} missed', '{1} skipped'],
  ['The text of the step', "Show or hide the step's text"],
  [
    'Does it not come to an end? After what has happened, it may never.',
    "This step seems stuck. The cluster's current state may prevent it from finishing.",
  ],
  [
    'Not getting further? After a slip, a fresh cluster helps.',
    'Stuck? You can retry with a fresh cluster.',
  ],
  ['This step again', 'Restart this step'],
  ['The whole lesson again', 'Restart the lesson'],
  ['behind', 'out of sync'],
  ['the group {1} has committed offset {2}', 'group {1} has committed offset {2}'],
  ['“{1}” never reached the disk', '“{1}” was never flushed to disk'],
  [
    '“{1}” was acknowledged, and this log does not have it',
    '“{1}” was acknowledged, but this log no longer has it',
  ],
  ['unsaved', 'RAM only'],
  ['missed', 'skipped'],
  [
    'It hands over what it leads and ends, as on SIGTERM',
    'Controlled shutdown, as on SIGTERM: the node hands over its partition leaderships and exits',
  ],
  ['Lose power', 'Power off'],
  [
    'The process ends, and what was not synced to disk is gone',
    'Kill the node and discard all data that was not flushed to disk',
  ],
  [
    'Nothing can be written until it is free again',
    'Make all disk writes fail with a disk-full error until you free up disk space',
  ],
  [
    'The process stands still; its connections stay',
    'A paused node does nothing, but its connections stay open',
  ],
  [
    'The process ends at once, as by kill -9. Its disk stays',
    'Kill the process immediately, as kill -9 does. The data on disk is kept',
  ],
  ['More for node {1}', 'Actions for node {1}'],
  ['Mend {1} → {2}', 'Restore {1} → {2}'],
  ['What the records look like', 'Legend'],
  ['written, not known to be safe yet', 'written, not yet known to be replicated'],
  ['a consumer reads this next', 'consumer position'],
  ['asks for votes', 'requesting votes'],
  ['node {1} votes for it', 'node {1} granted its vote'],
  ['node {1} refuses', 'node {1} rejected the vote request'],
  ['node {1} does not answer', 'node {1} has not responded'],
  ['has {1}, needs {2}', '{1} of {2} required votes'],
  ['failed {1}×: the others have a controller', 'failed {1}×: the other nodes have a controller'],
  [
    'failed {1}×: no majority, so nothing can be committed',
    'failed {1}×: without a majority, no metadata can be committed',
  ],
  ['Three brokers start and elect a controller…', 'Starting the lab…'],
  [
    'The browser did not get worker.js, or the web server did not send it as text/javascript.',
    'Could not load worker.js. Check that the web server serves it as text/javascript.',
  ],
  ['otherwise since {1} s', 'branched at {1} s'],
  ['as it was', 'original run'],
  ['Only this one', 'Show only this run'],
  ['The cluster goes to this moment…', 'Replaying the run…'],
  ['Plays up to this moment', 'Replay progress'],
  ['Three brokers, and nothing has happened yet.', 'Nothing has happened in this cluster yet.'],
  ['This cluster cannot go on.', 'The cluster stopped because of an error.'],
  ['a record every', 'interval'],
  ['To the last thing that happened (←)', 'Go back to the previous event (←)'],
  ['To the next thing that happens (→)', 'Advance to the next event (→)'],
  ['Seconds of the cluster in one of yours', 'Simulated seconds per real second'],
  ['Hurry while nothing happens', 'Fast-forward while the cluster is idle'],
  ['Show the log of the metadata and its messages', 'Show the metadata log and quorum messages'],
  ['Show heartbeats and empty answers', 'Show heartbeats and empty responses'],
  ['Left {1} at {2} s', 'Branched from run {1} at {2} s'],
  ['Theme: as this machine', 'Theme: system'],
  ['Without a lesson', 'Sandbox (no lesson)'],
  ['Handout of this lesson', 'Handout for this lesson'],
  ['Handout of all lessons', 'Handout for all lessons'],
  ['Really? Click again', 'Click again to confirm'],
  ['Forget my progress', 'Reset my progress'],
  [
    'Space: pause. ← and →: through time. N and P: through the lesson.',
    'Space: play or pause. ← and →: previous or next event. N and P: next or previous lesson step.',
  ],
  ['It is in the address bar', 'Copy the link from the address bar'],
  ['Retention and compaction look at all logs now', 'Run retention and compaction on all logs now'],
  ['Settings of all brokers', 'Settings for all brokers'],
  ['Settings of {1}', 'Settings for topic {1}'],
  ['All are as Kafka has them by default.', 'No settings are overridden.'],
  ['another one …', 'other…'],
  ['Its name', 'Configuration key'],
  ['Replicas', 'Replication factor'],
  ['Value of the record', 'Record value'],
  ['1: the leader', '1 (leader)'],
  ['0: nobody', '0 (none)'],
  ['Nothing is written yet.', 'No records written yet.'],
  [
    'fewer replicas are in sync than min.insync.replicas asks for',
    'the ISR is smaller than min.insync.replicas',
  ],
  ['it is larger than max.message.bytes allows', 'the record is larger than max.message.bytes'],
  [
    'a compacted topic takes only records with a key',
    'a compacted topic requires every record to have a key',
  ],
  ['the producer does not reach the leader', 'the producer cannot reach the leader'],
  ['{1} is there, and has no leader', 'Partition {1} was created, but has no leader'],
  ['{1} is there: node {2} leads it', 'Partition {1} was created with node {2} as its leader'],
  ['Kafka refuses to {1}: {2}', 'Kafka rejected the request to {1}: {2}'],
  [
    '“{1}” never arrives: its connection broke',
    'The message “{1}” was lost because its connection broke',
  ],
  ['The group {1} shares the partitions out: {2}', 'Group {1} has a new partition assignment: {2}'],
  [
    'The group {1} has done {2} {3} times now',
    'Duplicate: group {1} has now processed {2} {3} times',
  ],
  [
    'The group {1} does {2} after a younger record with the same key',
    'Out of order: group {1} processed {2} after a newer record with the same key',
  ],
  [
    '{1} waits: the producer gets no answer, and tries again',
    'The producer got no response for {1} and is retrying',
  ],
  [
    '{1} is refused for now: {2}. The producer tries again',
    '{1} was rejected: {2}. The producer is retrying',
  ],
  [
    'The producer has sent {1}, and does not ask what became of it',
    'The producer sent {1} with acks=0, so it does not wait for an acknowledgment',
  ],
  ['The producer is told that {1} is written', 'The producer received the acknowledgment for {1}'],
  ['{1} is not written: {2}', 'Writing {1} failed: {2}'],
  [
    'The producer gives up on {1}: no answer came, so it may be written',
    'The producer gave up on {1} without a response. The record may still have been written',
  ],
  [
    'The transaction {1} is committed: its records count',
    'Transaction {1} is committed. read_committed consumers get its records once the last stable offset has passed them',
  ],
  [
    'Transaction {1} is committed, so read_committed consumers can read its records',
    'Transaction {1} is committed. read_committed consumers get its records once the last stable offset has passed them',
  ],
  [
    'The transaction {1} is aborted: its records do not count',
    'Transaction {1} is aborted, so read_committed consumers skip its records',
  ],
  [
    'The transaction {1} has failed: begin again',
    'Transaction {1} failed. Begin a new transaction',
  ],
  [
    '{1} has not polled for {2} ms, so it is out of its group',
    '{1} did not poll within max.poll.interval.ms ({2} ms), so it left its group',
  ],
  [
    'The coordinator refuses the commit of {1}: it is no member any more',
    'The coordinator rejected the offset commit of {1}, which is no longer a group member',
  ],
  [
    '{1} begins {2} anew: the log no longer has the committed offset',
    '{1} resets its position in {2} because the committed offset is no longer in the log',
  ],
  [
    '{1} begins {2} at offset {3}: its group has committed that',
    "{1} starts reading {2} at offset {3}, the group's committed offset",
  ],
  [
    '{1} begins {2} at the end, offset {3}: nothing is committed',
    '{1} started reading {2} at the log end (offset {3}) because the group had no committed offset yet',
  ],
  [
    '{1} begins {2} with the oldest record: nothing is committed',
    '{1} started reading {2} at the earliest offset because the group had no committed offset yet',
  ],
  [
    '{1} had committed a record that it had not done: its group misses it',
    '{1} committed a record that it never processed, so its group skips that record',
  ],
  [
    '{1} had committed {2} records that it had not done: its group misses them',
    '{1} committed {2} records that it never processed, so its group skips them',
  ],
  ['The group {1} has no coordinator', 'Group {1} has no coordinator'],
  ['Node {1} is the coordinator of the group {2}', 'Node {1} is the coordinator of group {2}'],
  ['Node {1} serves clients now', 'Node {1} is ready to serve clients'],
  ['Node {1} gives up', 'Node {1} stopped after a fatal error'],
  [
    'Node {1} gets {2} of {3} votes: the votes are split, so nobody wins',
    'Node {1} got {2} of {3} votes. The vote was split, so this election has no winner',
  ],
  [
    'Node {1} gets {2} of {3} votes: no majority, so nothing can be committed',
    'Node {1} got {2} of {3} pre-votes. Without a majority, no metadata can be committed',
  ],
  [
    'Node {1} got {2} of {3} votes. Without a majority, no metadata can be committed',
    'Node {1} got {2} of {3} pre-votes. Without a majority, no metadata can be committed',
  ],
  [
    'Node {1} gets {2} of {3} votes: the others have a controller',
    'Node {1} got {2} of {3} pre-votes. It starts no election, because the other nodes already follow a controller',
  ],
  [
    'Node {1} got {2} of {3} votes. It was not elected, because the other nodes already follow a controller',
    'Node {1} got {2} of {3} pre-votes. It starts no election, because the other nodes already follow a controller',
  ],
  [
    'Node {1} hears no controller and asks for votes',
    'Node {1} cannot reach a controller, so it asks for pre-votes',
  ],
  [
    'Node {1} cannot reach a controller, so it starts an election and asks for votes',
    'Node {1} cannot reach a controller, so it asks for pre-votes',
  ],
  [
    'Node {1} is the controller now: a majority voted for it in term {2}',
    'Node {1} was elected controller by a majority in term {2}',
  ],
  [
    'Node {1} hears from no majority, and is no longer the controller',
    'Node {1} lost contact with the majority and resigned as controller',
  ],
  [
    '{1}, and nobody else was in sync: {2} has no leader',
    '{1}, and no in-sync or eligible replica is available, so {2} has no leader',
  ],
  [
    '{1}, and no other replica was in sync, so {2} has no leader',
    '{1}, and no in-sync or eligible replica is available, so {2} has no leader',
  ],
  [
    '{1}, so the controller makes node {2} the leader of {3}, in epoch {4}',
    '{1}, so the controller elected node {2} as the leader of {3} (leader epoch {4})',
  ],
  [
    'Node {1} is no longer in sync with {2}: nobody waits for it',
    'Node {1} was removed from the ISR of {2}, so writes no longer wait for it',
  ],
  ['Node {1} is in sync with {2} again', 'Node {1} rejoined the ISR of {2}'],
  [
    'No replica in sync is running, and unclean.leader.election.enable is set',
    'No in-sync or eligible replica is available and unclean leader election is allowed',
  ],
  [
    'No in-sync replica is running and unclean.leader.election.enable is true',
    'No in-sync or eligible replica is available and unclean leader election is allowed',
  ],
  ['A replica that was in sync is back', 'An in-sync replica is back'],
  ['Node {1} is stopping', 'Node {1} is shutting down'],
  [
    'Node {1} is first among the replicas, and it is in sync again',
    'Node {1} is the preferred leader and is in sync again',
  ],
  ['Node {1} gives up its place', 'Node {1} gave up leadership'],
  ['Node {1} was silent for too long', 'Node {1} missed its heartbeats'],
  ['Node {1} is starting again', 'Node {1} is restarting'],
  ['Node {1} is dead', 'Node {1} is down'],
  [
    'Node {1} deletes the records of {2} before offset {3}',
    'Node {1} deleted the records of {2} before offset {3}',
  ],
  [
    '{1} counts as replicated: nobody else is in sync',
    '{1} counts as replicated because the leader is the only in-sync replica',
  ],
  ['{1} is replicated: all {2} in sync have it', '{1} is replicated to all {2} in-sync replicas'],
  [
    'Node {1} had {2} in memory only: it never reached the disk',
    'Node {1} lost {2}, which had not been flushed to disk',
  ],
  [
    'Node {1} had {2} records in memory only: they never reached the disk',
    'Node {1} lost {2} records that had not been flushed to disk',
  ],
  [
    '{1} was acknowledged, and is lost: no disk has it',
    '{1} was acknowledged but is lost, because no replica has it on disk',
  ],
  [
    '{1} is lost: the producer was told that it is written, and node {2}, which leads now, never got it',
    '{1} was acknowledged, but the new leader, node {2}, never received it',
  ],
  ['Node {1} compacts {2} away', 'Compaction on node {1} removed {2}'],
  [
    'Node {1} compacts {2} away: its key has a newer record',
    'Compaction on node {1} removed {2} because a newer record has the same key',
  ],
  [
    'Node {1} cuts {2} from the end of its log, because the leader does not have it',
    'Node {1} truncated {2} from its log because the leader does not have that record',
  ],
  [
    '{1}. That was the last copy of it: it is lost for good',
    '{1}. That was the last copy, so the record is permanently lost',
  ],
  ['the deletion of “{1}”', 'the tombstone for “{1}”'],
  ['{1} reads nothing', '{1} has no partitions'],
  ['{1} reads {2}', '{1} gets {2}'],
  ['answered in', 'response time'],
  [
    'From the request to its answer. A Fetch waits for records, a Produce for replicas, a JoinGroup for the other members.',
    'The time from a request to its response. It includes waiting: Fetch waits for records, Produce for replicas, and JoinGroup for the other members.',
  ],
  [
    'A named stream of records. It is split into partitions.',
    'A named stream of records, divided into partitions.',
  ],
  [
    'One log of a topic. Records keep their order within a partition, not across them.',
    'One of the logs that make up a topic. Records are ordered within a partition, but not across partitions.',
  ],
  [
    'A key, a value, headers and a time. It never changes once it is written.',
    'The unit of data in Kafka: a key, a value, headers and a timestamp. A record never changes after it is written.',
  ],
  [
    'Another word for record. On the wire also a request, or its answer.',
    'Another word for a record. In the network protocol, it also means a request or a response.',
  ],
  [
    'When a record was made, in milliseconds. Its producer says so, or the broker.',
    'The time of a record, in milliseconds. The producer or the broker sets it, depending on message.timestamp.type.',
  ],
  [
    'Records that travel and lie on disk together, because one by one is slow.',
    'A group of records that are sent and stored together, which is much faster than handling them one by one.',
  ],
  [
    'The number of a record in its partition. Once the record is replicated, its number is never used again.',
    'The position of a record in its partition. An offset is reused only if its record is lost, as in an unclean leader election.',
  ],
  [
    'The position of a record in its partition. Once a record is replicated, its offset is never reused.',
    'The position of a record in its partition. An offset is reused only if its record is lost, as in an unclean leader election.',
  ],
  [
    'One file of a log. Retention deletes whole segments, the oldest first.',
    'One of the files that make up a log. Retention deletes whole segments, oldest first.',
  ],
  [
    'The segment that new records go to. It is never compacted. Retention can delete it too, and begins a new one.',
    'The segment that new records are appended to. It is never compacted. If retention deletes it, the broker starts a new segment.',
  ],
  ['log start', 'log start offset'],
  [
    'The oldest offset that can still be read. Retention and DeleteRecords move it.',
    'The earliest offset that can still be read. Retention and DeleteRecords requests advance it.',
  ],
  [
    'Readers of committed records stop here: the first transaction that is still open begins at it.',
    'The offset at which the oldest open transaction starts. Consumers with read_committed do not read past it.',
  ],
  [
    'Every replica in sync has the records before it. Consumers see nothing beyond it.',
    'Consumers can read only the records before this offset. It advances when all in-sync replicas have a record, but not while the ISR is smaller than min.insync.replicas.',
  ],
  [
    'The offset up to which all in-sync replicas have replicated the log. Consumers can read only the records before it.',
    'Consumers can read only the records before this offset. It advances when all in-sync replicas have a record, but not while the ISR is smaller than min.insync.replicas.',
  ],
  ['log end', 'log end offset'],
  [
    'The offset that the next record will get.',
    'The offset that the next record written to the partition will get.',
  ],
  [
    'The broker that takes the writes of a partition. The others copy from it.',
    'The broker that accepts the writes for a partition. The followers replicate its log.',
  ],
  [
    'Replicas that keep up with the leader. Each has all replicated records, so it can take over.',
    'A replica that is caught up with the leader. It has every committed record, so it can become the next leader.',
  ],
  [
    'The in-sync replicas of a partition: the leader, and the followers that keep up with it.',
    'The set of in-sync replicas of a partition: the leader and the followers that are caught up with it.',
  ],
  [
    'Counts the leaders of a partition. A higher one makes earlier leaders void.',
    'A number that increases whenever a partition gets a new leader. Brokers use it to detect outdated leaders.',
  ],
  [
    'Consumers that share the partitions of their topics. Each partition is read by one of them.',
    'Consumers with the same group.id, which divide the partitions of their topics among them. Each partition is assigned to one member.',
  ],
  ['One consumer in a group.', 'A consumer that belongs to a consumer group.'],
  [
    'Where the group goes on after a restart: the next offset that it will read.',
    'The position that a group has saved for a partition. After a restart or a rebalance, the group resumes at this offset.',
  ],
  ['share group start', 'share-partition start offset'],
  [
    'Everything before it is done. Records behind it are given to members one by one, and may be done too.',
    'The offset before which a share group has finished processing every record. Some later records may also be finished, because records are acknowledged individually.',
  ],
  [
    'Counts the changes of members and topics. The partitions are shared out anew for each of them.',
    'A number that increases whenever the members or the subscribed topics of a group change. Each increase triggers a new partition assignment.',
  ],
  [
    'Records that the group has not committed yet: log end minus committed offset.',
    'How many records a group is behind: the log end offset minus the committed offset.',
  ],
  [
    'The broker that keeps the members and the offsets of a group.',
    'The broker that manages the members and the committed offsets of a group.',
  ],
  [
    'A record without a value. Compaction deletes the key, and later the tombstone too.',
    'A record with a null value, which marks its key as deleted. Compaction removes the older records of that key, and later the tombstone too.',
  ],
  [
    'delete: old segments go after a time or above a size. compact: the newest record of each key stays.',
    'How a topic discards old data (cleanup.policy). With delete, segments are removed by age or size. With compact, the latest record of each key is kept.',
  ],
  [
    'Records of which readers of committed records get all, or none.',
    'A set of writes that is committed or aborted atomically. Consumers with read_committed see either all of its records or none.',
  ],
  [
    'A server that keeps logs and answers clients. Several of them make a cluster.',
    'A Kafka server. It stores partitions and serves client requests. Several brokers form a cluster.',
  ],
  [
    'Brokers that share topics. Clients need the address of one of them to find all.',
    'A set of brokers that host topics together. A client needs the address of only one broker to discover the others.',
  ],
  [
    'Something that happened, written down as a record.',
    'Something that happened, stored as a record.',
  ],
  [
    'Part of a record. Records with the same key go to the same partition and keep their order, until partitions are added.',
    'An optional part of a record. Records with the same key go to the same partition and stay in order, as long as the partition count does not change.',
  ],
  [
    'A list of records that only grows at its end. Databases have one inside; Kafka is one.',
    'An append-only sequence of records. Databases use one internally, and every Kafka partition is one.',
  ],
  ['A program that writes records.', 'A client that writes records to topics.'],
  [
    'A program that reads records. It removes nothing: others can read the same.',
    'A client that reads records from topics. Reading does not delete records, so other consumers can read them too.',
  ],
  [
    'Writers do not know who reads, readers do not know who writes; the topic stands between them.',
    'A messaging pattern in which producers publish to a topic and consumers subscribe to it, without knowing about each other.',
  ],
  [
    'A replica that copies from the leader. It takes over when the leader is gone.',
    'A replica that fetches records from the leader. An in-sync follower can take over if the leader fails.',
  ],
  [
    'How many brokers have a copy of each partition. Three survive the loss of two.',
    'The number of replicas of each partition. With three replicas, the data survives the loss of two brokers.',
  ],
  [
    'Whose word is enough for a producer: nobody (0), the leader (1), or all replicas in sync (all).',
    'The producer setting for how many replicas must confirm a write: none (0), the leader (1), or all in-sync replicas (all).',
  ],
  [
    'So many replicas must be in sync, or writes with acks=all are refused rather than lost.',
    'The minimum size of the ISR for writes with acks=all. With fewer in-sync replicas, the leader rejects such writes.',
  ],
  [
    'The node that decides who leads which partition, and writes it into the metadata log.',
    'The node that manages the cluster metadata. It elects partition leaders and records its decisions in the metadata log.',
  ],
  [
    'The nodes that elect the controller. A majority of them must agree to anything.',
    'The nodes that elect the controller and replicate the metadata log. Every decision needs a majority of them.',
  ],
  [
    'Counts the elections of controllers. A node gives one vote in each. Kafka also calls it an epoch.',
    'A number that identifies a controller election in Raft. Each node has one vote per term. Kafka also calls it an epoch.',
  ],
  [
    'How Kafka keeps its own metadata: a log, replicated by the rules of Raft.',
    'The protocol with which Kafka manages its own metadata, in a log that is replicated with the Raft consensus algorithm.',
  ],
  [
    'Kept the metadata of Kafka before version 4. Nothing needs it any more.',
    'A separate service that stored the cluster metadata before Kafka 4.0. KRaft has replaced it.',
  ],
  [
    'The coordinator of a group shares the partitions out, and members read on what they keep. In the classic protocol a member does it, and by default all of them stop for it.',
    'The rebalance protocol selected by group.protocol=consumer. The coordinator assigns the partitions, and members continue to read the partitions that they keep. In the classic protocol, a member computes the assignment, and by default all members pause.',
  ],
  [
    'A consumer group shares its partitions out anew, because a member came or went.',
    'The reassignment of partitions among the members of a consumer group, for example when a member joins or leaves.',
  ],
  [
    'What a member of a group, or a broker, sends to say that it is alive.',
    'A periodic request with which a group member or a broker shows that it is alive.',
  ],
  [
    'After so long without a heartbeat a member, or a broker, counts as dead.',
    'How long a group member or a broker can go without a heartbeat before it is considered failed.',
  ],
  [
    'Shutting out who is outdated: an old leader, a silent broker, a second producer.',
    'Blocking an outdated participant, such as a former leader, a broker that missed its heartbeats, or a replaced transactional producer.',
  ],
  [
    'Brings to disk what the operating system holds in memory. Kafka does not wait for it: the other copies do its work.',
    'The system call that flushes cached writes to disk. By default Kafka does not wait for it, and relies on replication for durability.',
  ],
  [
    'The first broker that a client asks. It names all others, so one that is up is enough.',
    'A broker that a client contacts first (bootstrap.servers) to discover the rest of the cluster. One reachable broker is enough.',
  ],
  [
    'Commit after the work: a crash in between makes the work happen twice, and loses nothing.',
    'The guarantee you get by committing offsets after processing. A crash can cause duplicates, but no record is skipped.',
  ],
  [
    'Commit before the work: a crash in between loses it, and repeats nothing.',
    'The guarantee you get by committing offsets before processing. A crash can skip records, but causes no duplicates.',
  ],
  [
    'Results and offsets are written in one transaction, so each record counts once, whatever crashes. It ends at the border of Kafka.',
    'The guarantee you get by writing results and offsets in one transaction. Each record takes effect once, even after a crash. It does not cover side effects outside Kafka.',
  ],
  [
    'Numbers its records, so that one that is sent twice is stored once.',
    'A producer that adds sequence numbers to its records (enable.idempotence), so that the broker can discard duplicates caused by retries.',
  ],
  [
    'How long, or up to which size, a topic keeps its records.',
    'The limit on how long a topic keeps records (retention.ms) or how large each partition can grow (retention.bytes).',
  ],
  [
    'Removes records whose key has a newer one. What stays is the present state.',
    'The cleanup that removes a record when a newer record has the same key. The latest value of each key remains.',
  ],
  ['Records as events, one after the other, without an end.', 'An unbounded sequence of events.'],
  [
    'The newest value of each key. A stream of changes builds it, wherever it is read.',
    'The latest value of each key. Any application can build a table by reading the stream of its changes.',
  ],
  [
    'Where a stream application keeps its tables.',
    'The local storage in which a stream application keeps a table.',
  ],
  [
    'A topic with each change of a table. Whoever reads it has the same table.',
    'A topic that records every change to a table, so that the table can be restored from it.',
  ],
  [
    'Turns keys and values into bytes and back. Kafka itself knows only bytes.',
    'A serializer and a deserializer, which convert keys or values to bytes and back. Kafka itself stores only bytes.',
  ],
  [
    'A library that turns topics into other topics: it filters, joins, counts.',
    'A stream processing library. It reads topics, filters, joins or aggregates the records, and writes the results to other topics.',
  ],
  [
    'Runs connectors, which carry records between Kafka and other systems.',
    'A framework that runs connectors, which copy data between Kafka and other systems.',
  ],
  [
    'A connector that brings data from another system into a topic.',
    'A connector that imports data from another system into a topic.',
  ],
  [
    'A connector that brings the records of a topic into another system.',
    'A connector that exports the records of a topic to another system.',
  ],
  [
    'Turns a key or a value into bytes for a producer. A deserializer turns them back.',
    'The part of a producer that converts a key or a value to bytes. A deserializer converts the bytes back.',
  ],
  [
    'Says which fields a value has, and of which types. Brokers do not check it: writers and readers do.',
    'A definition of the fields and types of a value. Producers and consumers enforce schemas, and brokers do not.',
  ],
  [
    'Records or bytes in a second. Batches and partitions raise it; it says nothing of how long one record takes.',
    'The number of records or bytes handled per second. Batching and partitioning increase it. It is different from latency, the time that one record takes.',
  ],
  [
    'Whether a consumer waits for the end of transactions and skips aborted ones (read_committed), or reads everything.',
    'The consumer setting isolation.level. With read_committed, a consumer waits for open transactions and skips aborted records. With read_uncommitted, it reads all records.',
  ],
  [
    'Where a consumer begins when its group has no usable committed offset: at the end (latest, the default) or with the oldest record (earliest).',
    'The setting for where a consumer starts if its group has no valid committed offset: at the end of the log (latest, the default) or at the start (earliest).',
  ],
  [
    'The client commits what it has handed to the program, every five seconds by default. It does not know what is done.',
    'With enable.auto.commit, the consumer commits its offsets periodically (every 5 seconds by default). The commit covers the records returned to the application, whether or not they were processed.',
  ],
  [
    'A program asks its consumer for the next records. It gets up to max.poll.records of them.',
    'The call with which an application gets the next records from its consumer. It returns at most max.poll.records records.',
  ],
  [
    'The time that a program may take between two polls. After it the consumer leaves its group.',
    'The maximum time between two polls. If the application takes longer, the consumer leaves its group.',
  ],
  [
    'A key with far more records than the others. One partition and one consumer get them all.',
    'A key with far more records than the other keys. All of them go to one partition, and therefore to one consumer in each group.',
  ],
  [
    'What a system can lose and still serve. Copies buy it, and cost time and room.',
    'The ability to keep working when parts of a system fail. Kafka achieves it through replication, at the cost of latency and disk space.',
  ],
  [
    'More machines instead of a bigger one. Partitions make it possible.',
    'Adding capacity with more machines instead of a bigger machine. In Kafka, partitions make this possible.',
  ],
  ['in sync', 'in-sync replica'],
  [
    'Kill the consumer, as kill -9 does. It does not notify the group',
    'Simulate a crash (kill -9): the consumer stops without notifying its group',
  ],
  [
    'The lab could not replay this lesson up to that step, so the lesson has restarted.',
    'The lab could not replay the lesson up to the requested step, so the lesson has restarted.',
  ],
  [
    'Create a second topic for the output first.',
    'Create a second topic first, to use as the output topic.',
  ],
  [
    "This step may not be able to finish in the cluster's current state.",
    "This step seems stuck. The cluster's current state may prevent it from finishing.",
  ],
  [
    'The share group has finished processing all records before this offset. Later records are acknowledged one by one, so some of them may already be finished.',
    'The offset before which a share group has finished processing every record. Some later records may also be finished, because records are acknowledged individually.',
  ],
  [
    'With enable.auto.commit, the consumer periodically commits the records that it has returned to the application (every 5 seconds by default), whether or not they were processed.',
    'With enable.auto.commit, the consumer commits its offsets periodically (every 5 seconds by default). The commit covers the records returned to the application, whether or not they were processed.',
  ],
  ['seek to {1} found offset {2}', 'seek to {1}: ListOffsets returned offset {2}'],
  ['Starting three brokers and electing a controller…', 'Starting the lab…'],
  [
    '{1} starts reading {2} at the log end (offset {3}) because the group has no committed offset',
    '{1} started reading {2} at the log end (offset {3}) because the group had no committed offset yet',
  ],
  [
    '{1} starts reading {2} at the earliest offset because the group has no committed offset',
    '{1} started reading {2} at the earliest offset because the group had no committed offset yet',
  ],
])
