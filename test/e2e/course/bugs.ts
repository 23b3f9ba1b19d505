// Bugs to plant in the minimal broker, with the verdict that each must get.
import assert from 'node:assert/strict'

type Edit = [file: string, from: string | RegExp, to: string]
/** The verdict is the reason, and a part of the message or the hint. */
type Bug = [stage: number, verdict: string, ...edits: Edit[]]

const FRAMES = 'const frame of readFrames(socket, MAX_FRAME_BYTES)) {'
const RESPONSE = 'const response = await this.#respond(frame)'
const TRUNCATE = 'await this.#truncate(peer)'
const YIELD = 'await new Promise((r) => setImmediate(r))'
const sleepLoop = (ms: number) =>
  `for (const end = Date.now() + timeoutMs; !isReady() && Date.now() < end;) await new Promise((r) => setTimeout(r, Math.min(${ms}, end - Date.now()))); return`

// prettier-ignore
export const BUGS: Record<string, Bug> = {
  'length-counts-itself': [1, 'malformed: incomplete ApiVersions v0 response',
    ['server', RESPONSE, '$&; response.writeInt32BE(response.length)']],
  'little-endian': [1, 'malformed: length at byte 0',
    ['server', RESPONSE, '$&; response.writeInt32LE(response.length - 4)']],
  'fixed-correlation-id': [1, 'wrong-response: correlation ID 7 at byte 4',
    ['server', RESPONSE, '$&; response.writeInt32BE(7, 4)']],
  'missing-field': [1, 'malformed: brokers[0].host at byte 20',
    ['server', 'encodeResponse(api, version,', 'encodeResponse(api, 2,']],
  'accepts-any-version': [1, 'wrong-response: expected error UNSUPPORTED_VERSION',
    ['server', 'apiVersion === 0', 'true']],
  'one-read-one-frame': [1, 'disconnected: part of a frame',
    ['server', FRAMES, 'const chunk of socket) { const frame = chunk.subarray(4)']],
  'no-frame-limit': [1, 'hung: invalid length', ['server', '100 * 1024 * 1024', 'Infinity']],
  'dies-with-a-client': [1, 'crashed: exited with code 1',
    ['server', '.catch(report)', '']],
  'first-line-only': [1, 'wrong-response: payments-0', ['main', ".on('line'", ".once('line'"]],
  'endless-loop': [1, 'hung: did not respond', ['server', RESPONSE, 'for (;;); $&']],
  'floods-output': [1, 'flooded: lines',
    ['server', RESPONSE, String.raw`for (;;) await new Promise((r) => process.stdout.write('x\n'.repeat(999), r)); $&`]],
  'floods-socket': [1, 'malformed: length at byte 0',
    ['server', RESPONSE, 'for (;;) await new Promise((r) => socket.write(Buffer.alloc(1e6, 1), r)); $&']],

  'offsets-count-batches': [2, 'wrong-response: expected [0,1,4], but got [0,1,2]',
    ['segment', 'this.endOffset = batch.nextOffset', 'this.endOffset++']],
  'skips-containing-batch': [2, 'wrong-response: from offset 2',
    ['segment', 'batch.lastOffset >= offset', 'batch.baseOffset >= offset']],
  'reports-error-to-acks-0': [2, 'wrong-response: not even an error',
    ['produce', 'request.acks === ACKS_NONE', '$& && request.topicData[0].partitionData[0].index < 2']],
  'responds-to-acks-0': [2, 'wrong-response: send no response',
    ['produce', 'request.acks === ACKS_NONE', 'false']],
  'stuck-on-large-batch': [2, 'wrong-response: from offset 1', ['log', ' && parts.length > 0', '']],
  'no-crc-check': [2, 'wrong-response: expected error CORRUPT_MESSAGE',
    ['produce', /const \[batch\] = .*/, "const batch = new (require('samsa/protocol').BatchView)(records)"]],
  'no-long-poll': [2, 'wrong-response: before maxWaitMs', ['fetch', 'hasResult, maxWaitMs', 'hasResult, 0']],
  'never-wakes-up': [2, 'hung: wake up', ['partition', 'this.#purgatory.notify()', '']],
  'sleeps-in-a-loop': [2, 'wrong-response: Do not sleep', ['purgatory', 'if (isReady()) return', sleepLoop(500)]],
  'sleeps-with-nagle': [2, 'wrong-response: Do not sleep',
    ['purgatory', 'if (isReady()) return', sleepLoop(300)],
    ['server', 'noDelay: true', 'noDelay: false'],
    ['server', 'socket.write(response, resolve)', 'socket.write(response.subarray(0, 4), () => socket.write(response.subarray(4), resolve))']],
  'wakes-up-by-timer': [2, 'wrong-response: Do not sleep',
    ['purgatory', 'notify(): void {', 'timer = setInterval(() => this.tick(), 500); notify() {} tick() {']],
  'responses-overtake': [2, 'wrong-response: keep the order',
    ['server', RESPONSE, 'let response; this.#respond(frame).then((r) => r && socket.write(r))']],
  'ignores-topic-name': [2, 'wrong-response: the topic refunds', ['produce', 'findLeader(topic,', "findLeader('orders',"]],
  'yields-before-append': [2, 'lost: Two records share offset', ['produce', 'partition.appendAsLeader(batch)', `${YIELD}; $&`]],
  'loses-wake-up': [2, 'hung: just as it starts to wait', ['purgatory', 'if (isReady()) return', `$&; ${YIELD}`]],
  'wake-up-restarts-wait': [2, 'hung: maxWaitMs 800', ['purgatory', 'isReady() && finish()', 'isReady() ? finish() : timer.refresh()']],
  'offset-with-error': [2, 'wrong-response: return -1', ['produce', 'baseOffset: -1', 'baseOffset: 0']],
  'slow-reader-blocks-all': [2, 'hung: did not respond to Produce',
    ['server', /await (new Promise.*)/, 'await (this.lock = Promise.resolve(this.lock).then(() => $1))']],

  'never-rolls': [3, 'wrong-files: The segments in', ['log', 'sizeInBytes > 0 &&', 'false &&']],
  'absolute-index-offsets': [3, 'wrong-files: expected [[6,154]], but got [[14,154]]',
    ['segment', 'batch.lastOffset - this.baseOffset', 'batch.lastOffset']],
  'index-overshoots': [3, 'wrong-response: finds at offset 0',
    ['segment', 'findLast((one) => one.offset <=', 'find((one) => one.offset >=']],
  'opens-first-segment-only': [3, 'lost: Record "i"', ['log', 'files.sort().slice(1)', '[]']],
  'keeps-torn-bytes': [3, 'wrong-files: intact batches end at byte 207', ['segment', /fs.ftruncateSync.*/, '']],
  'keeps-old-index': [3, 'wrong-files: .index',
    ['segment', "writeFileSync(this.#indexFile, '')", "appendFileSync(this.#indexFile, '')"]],
  'pads-segment': [3, 'wrong-files: intact batches end',
    ['segment', /fs.writeSync\((this.#\w+).*/, '$&; fs.ftruncateSync($1, 4096)']],
  'decimal-mode': [3, 'wrong-files: permission', ['log', 'recursive: true', '$&, mode: 755']],

  'no-join-barrier': [4, 'wrong-response: before A had joined again', ['group', /if \(this.#all.some.*/, '']],
  'silent-rebalance': [4, 'hung: to get REBALANCE_IN_PROGRESS', ['group', 'mustJoin ?', 'false ?']],
  'anyone-completes-sync': [4, 'wrong-response: The assignment of', ['group', ' && member === this.#all[0]', '']],
  'no-session-expiry': [4, 'hung: silent for its sessionTimeoutMs', ['coordinator', 'group.expireSessions()', '0']],
  'heartbeat-does-not-renew': [4, 'wrong-response: The Heartbeat of B',
    ['group', 'member.lastSeenMs = performance.now()', '']],
  'old-generation-commits': [4, 'wrong-response: expected error ILLEGAL_GENERATION',
    ['group', 'generation !== this.#generation', 'false']],
  'groups-share-offsets': [4, 'wrong-response: offsets of shipping', ['coordinator', '[groupId, topic,', '[topic,']],
  'commits-in-memory': [4, 'wrong-response: After a restart', ['coordinator', /this.#commits.append.*/, '']],
  'keeps-old-assignments': [4, 'wrong-response: empty bytes',
    ['group', /this.#assignments = new Map\(a.*/, 'for (const one of assignments) this.#assignments.set(one.memberId, one.assignment)']],
  'syncs-while-joining': [4, 'wrong-response: The SyncGroup of A',
    ['group', 'const member = this.#members.get(memberId)!', "$&; if (this.#state === 'joining') return { errorCode, assignment: empty }"]],
  'waits-for-member-that-left': [4, 'hung: has left',
    ['group', 'this.#remove(({ id })', "if (this.#state === 'joining') this.#members.delete(memberId); else $&"]],
  'member-id-from-size': [4, 'failed', ['group', '|| randomUUID()', "|| 'member-' + this.#members.size"]],
  'commits-without-topic': [4, 'lost: the last commit was', ['coordinator', '[groupId, topic,', '[groupId,']],
  'saves-commits-later': [4, 'failed', ['coordinator', /this.#commits.append.*/, 'setTimeout(() => $&, 50)']],
  'random-group-leader': [4, 'wrong-response: oldest member',
    ['group', '[...this.#members.values()]', '$&.sort((a, b) => a.id.localeCompare(b.id))']],
  'join-restarts-timeout': [4, 'hung: while more members joined',
    ['group', 'await this.#purgatory.wait(() => this.#generation >= next', 'for (let size = 0; size < (size = this.#members.size);) $&']],
  'smallest-rebalance-timeout': [4, 'wrong-response: largest rebalanceTimeoutMs', ['group', 'Math.max(', 'Math.min(']],
  'expires-while-syncing': [4, 'wrong-response: The SyncGroup of A', ['group', "member.waitsFor = 'sync'", '']],
  'late-join-response': [4, 'wrong-response: team-', ['group', 'return this.#members.has(id) ?', `${YIELD}; $&`]],

  'early-ack': [5, 'acknowledged-early: "b"', ['produce', 'request.acks === ACKS_ALL', 'false']],
  'majority-commits': [5, 'acknowledged-early: node 3 is in the ISR',
    ['partition', 'this.#followerEndOffsets.get(nodeId) ?? 0', 'Math.max(0, ...this.#followerEndOffsets.values())']],
  'reads-past-watermark': [5, 'uncommitted-read: "b"', ['fetch', '!isFollower', 'false']],
  'followers-stop-at-watermark': [5, 'not-replicated: on node 2', ['fetch', '!isFollower', 'true']],
  'ignores-isr-change': [5, 'hung: When the ISR shrinks', ['replicas', 'partition.advanceHighWatermark()', ';']],
  'follower-accepts-writes': [5, 'wrong-response: Produce on node 2',
    ['replicas', 'partition.state.leader !== this.#config.nodeId', 'false']],
  'bypasses-peer-port': [5, 'hung: at the peerPort', ['peer', '{ host, peerPort }', '{ host, port: peerPort }']],
  'unstable-last-offset': [5, 'wrong-response: lastStableOffset',
    ['fetch', 'lastStableOffset: highWatermark', 'lastStableOffset: log.endOffset']],
  'range-ends-at-watermark': [5, 'wrong-response: but got OFFSET_OUT_OF_RANGE',
    ['fetch', 'fetchOffset > log.endOffset', 'fetchOffset > offsetLimit']],
  'ignores-silent-follower': [5, 'acknowledged-early: has not fetched', ['partition', '?? 0', '?? Infinity']],
  'commits-all-at-restart': [5, 'uncommitted-read: from offset 6',
    ['partition', 'this.log = log', '$&; this.highWatermark = log.endOffset']],
  'watermark-decreases': [5, 'wrong-response: never decreases',
    ['partition', 'Math.max(this.highWatermark, committed)', 'committed']],
  'retries-without-pause': [5, 'flooded: about 100 ms', ['follower', 'await sleep(RETRY_BACKOFF_MS)', '']],
  'fetch-offset-runs-away': [5, 'hung: did not respond to Produce',
    ['follower', 'fetchOffset: log.endOffset', 'fetchOffset: log.endOffset < 20 ? log.endOffset : (this.next = (this.next ?? 99) + 1)']],
  'append-wakes-no-follower': [5, 'hung: even if the high watermark stays',
    ['partition', 'this.highWatermark = Math.max', 'if (committed <= this.highWatermark) return; $&']],
  'early-ack-in-long-log': [5, 'acknowledged-early: has fetched only from',
    ['produce', 'batch.lastOffset, leaderEpoch', 'partition.highWatermark > 20 ? baseOffset - 1 : batch.lastOffset, leaderEpoch']],

  'no-epoch-stamp': [6, 'wrong-files: The epochs', ['partition', /batch.setPartitionLeaderEpoch.*/, '']],
  'no-truncation': [6, 'diverged: on node 1', ['follower', TRUNCATE, '']],
  'truncates-to-watermark': [6, 'lost: is lost',
    ['follower', TRUNCATE, 'this.#partition.log.truncate(this.#partition.highWatermark)']],
  'wipes-and-recopies': [6, 'lost: Record "a"', ['follower', /log.truncate\(.*/, 'log.truncate(0)']],
  'wipes-at-restart': [6, 'lost: Record "a"',
    ['replicas', 'partition.update(state)', '$&; if (!known && state.leader !== nodeId) partition.log.truncate(0)']],
  'replaced-leader-acknowledges': [6, 'lost: Record "x"',
    ['produce', 'partition.state.leaderEpoch !== epoch', 'false']],
  'no-fencing': [6, 'wrong-response: expected error FENCED_LEADER_EPOCH', ['replicas', 'leaderEpoch !== NO_EPOCH', 'false']],
  'one-truncation-round': [6, 'diverged: on node 1', ['follower', 'theirs.leaderEpoch === leaderEpoch', 'true']],
  'appends-late-response': [6, 'diverged: Discard a response', ['follower', 'if (!this.#isCurrent) throw', 'if (false) throw']],
  'stale-follower-offsets': [6, 'acknowledged-early: node 2 is in the ISR',
    ['partition', 'this.#followerEndOffsets.clear()', ';']],
  'fenced-fetch-is-receipt': [6, 'uncommitted-read: no receipt',
    ['fetch', 'findLeader(topic, index, currentLeaderEpoch)', 'findLeader(topic, index)']],
  'follower-sends-no-epoch': [6, 'malformed: currentLeaderEpoch -1',
    ['follower', 'currentLeaderEpoch: this.#epoch', 'currentLeaderEpoch: -1']],
  'follower-stamps-epoch': [6, 'wrong-files: unchanged',
    ['follower', 'log.append(batch)', '{ batch.setPartitionLeaderEpoch(this.#epoch); $& }']],
  'ignores-own-epoch-end': [6, 'diverged: on node 1',
    ['follower', /log.truncate\(.*/, 'log.truncate(theirs.endOffset); await sleep(10)']],
  'follows-leader-not-epoch': [6, 'hung: did not respond to Produce',
    ['replicas', 'known?.state.leaderEpoch !== state.leaderEpoch', 'known?.state.leader !== state.leader']],
  'follower-commits-its-log': [6, 'uncommitted-read: takes its high watermark',
    ['follower', 'Math.min(highWatermark, log.endOffset)', 'log.endOffset']],
  'follower-commits-nothing': [6, 'wrong-response: takes its high watermark', ['follower', 'Math.min(highWatermark, log.endOffset)', '0']],
  'truncation-keeps-index': [6, 'wrong-files: .index', ['segment', 'fs.writeFileSync(', 'if (offsetLimit === Infinity) $&']],
  'truncation-keeps-bytes': [6, 'failed', ['segment', 'fs.ftruncateSync(', 'if (offsetLimit === Infinity) $&']],
  'late-truncation': [6, 'lost: Discard a response', ['follower', 'this.#checkResponse(theirs', 'if (theirs.errorCode) $&']],
  'appends-after-election': [6, 'failed', ['produce', 'const baseOffset =', `${YIELD}; $&`]],
}

/** A correct broker that is slow for its first 500 requests, and returns one batch at a time. */
export const SLOW: Edit[] = [
  ['follower', 'RETRY_BACKOFF_MS = 100', 'RETRY_BACKOFF_MS = 500'],
  [
    'server',
    RESPONSE,
    'if ((this.served = (this.served ?? 0) + 1) < 500) await new Promise((r) => setTimeout(r, 40)); $&',
  ],
  ['log', 'size > maxBytes && ', ''],
]

/** Correct brokers in which one thread falls behind the others, with the stage that notices it. */
// prettier-ignore
export const STALLS: Record<string, [stage: number, ...edits: Edit[]]> = {
  'slow-controller-thread': [5,
    ['main', ".on('line',", ".on('line', function (line) { this.queue = Promise.resolve(this.queue).then(() => new Promise((r) => setTimeout(r, 200))).then(() => this.emit('late', line)) }).on('late',"]],
  'stalled-wake-ups': [2,
    ['purgatory', 'notify(): void {', 'notify() { if ((this.count = (this.count ?? 0) + 1) < 60 && this.count % 3 > 0) setTimeout(() => this.wake(), 400); else this.wake() } wake() {']],
  'slow-sync-thread': [4,
    ['group', 'const empty =', 'if (assignments.length === 0 && request.groupId.startsWith("billing")) await new Promise((r) => setTimeout(r, 1600)); $&']],
}

/** Returns a function that applies the edits to a source file. */
export function applying(edits: readonly Edit[]) {
  return (source: string, name: string): string =>
    edits
      .filter(([file]) => file === name)
      .reduce((text, [, from, to]) => {
        const changed = text.replace(from, to)
        assert.ok(changed !== text, `${name}.ts no longer contains ${from}`)
        return changed
      }, source)
}
