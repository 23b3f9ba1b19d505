// Runs a round that the broker judges. 'failed-send' takes one execution for each output that the
// calm round has recorded, because a second rejection could hit the write that saves the first.
import { compareWithCalm } from '../../../testing/hazards/sends/calm-comparison.ts'
import { isDeadLetterTopic } from '../../../testing/hazards/sends/rescues.ts'
import { MAX_OUTPUTS, type SendSetup } from '../../../testing/hazards/sends/send-plan.ts'
import type { SendRecording, TopicPair } from '../../../testing/hazards/sends/send-recording.ts'
import { possibleWriters } from '../../../testing/hazards/sends/send-verdict.ts'
import { maskedTopic } from '../../../testing/records/masking.ts'
import { brokerResult, brokerVerdicts, type Evidence, isNewHarm } from './broker-verdict.ts'
import type { PlannedRound } from './chaos-options.ts'
import type { RoundResult } from './round-result.ts'
import { type Execution, firedIn } from './verdict.ts'

/** An output that the calm round has shown. Also a part of `--report`. */
export interface OutputTrial extends TopicPair {
  /** Why no write to the output was rejected, or null if one was. */
  readonly notTried: string | null
}

export interface BrokerRoundOptions {
  readonly evidence: Evidence
  /** The command line that repeats the round. */
  readonly repeat: string
  readonly maxExecutions: number
  readonly execute: (sends: SendSetup | undefined) => Promise<Execution>
  readonly isInterrupted: () => boolean
  readonly print: (text: string) => void
}

/** `executions` starts with one that has shown new harm, if any has. */
export async function runBrokerRound(
  round: PlannedRound,
  options: BrokerRoundOptions,
): Promise<{ readonly result: RoundResult; readonly executions: readonly Execution[] }> {
  const { evidence, repeat, maxExecutions, isInterrupted, print } = options
  const isSend = round.hazard === 'failed-send'
  const planned = isSend ? outputsIn(evidence) : []
  const knownTopics = [
    ...new Set(planned.slice(0, MAX_OUTPUTS).flatMap((one) => [one.input, one.output])),
  ]
  // Without a recorded output, one execution shows why the hazard cannot fire.
  const trials =
    planned.length > 0 ? [] : [await executeAndConfirm(round, isSend ? {} : undefined, options)]
  const outputs: OutputTrial[] = []
  for (const recording of planned) {
    if (isInterrupted()) break
    const { output, index, doubt } = recording
    const input = ownInputOf(recording)
    const name = `${output} (input ${input})`
    let notTried = doubt ?? null
    if (outputs.length >= MAX_OUTPUTS) {
      notTried ??= `Samsa tries at most ${MAX_OUTPUTS} outputs. Select others with --chaos-topic.`
    } else if (trials.flat().length + 2 > maxExecutions) {
      notTried ??= `No execution was left for ${name}. --chaos-only failed-send tries all outputs.`
    }
    if (notTried === null) {
      print(`Output ${outputs.length + 1} of ${planned.length}: ${name}`)
      trials.push(
        await executeAndConfirm(
          round,
          { target: { input: recording.input, output, index, knownTopics } },
          options,
        ),
      )
      if (firedIn(trials.at(-1)![0]!) === 0) {
        notTried = `Unlike in the calm round, no write to ${output} could be attributed to ${input}.`
      }
    }
    outputs.push({ input, output, notTried })
  }
  return {
    result: brokerResult(round, { trials, outputs }, evidence, repeat),
    executions: trials.toSorted((a, b) => b.length - a.length).flat(),
  }
}

/** Executes the command, and repeats it if it has shown new harm. */
async function executeAndConfirm(
  { name }: PlannedRound,
  sends: SendSetup | undefined,
  { evidence, execute, isInterrupted, print }: BrokerRoundOptions,
): Promise<Execution[]> {
  const calm = (evidence.calm.sends ?? []).filter(
    (one) => sends?.target && isSamePair(one, sends.target),
  )
  const first = compareExecution(await execute(sends), calm)
  if (isInterrupted() || !brokerVerdicts(first, evidence).some(isNewHarm)) return [first]
  print(`Round ${name} failed. Repeating it to confirm the result.`)
  return [first, compareExecution(await execute(sends), calm)]
}

function compareExecution(execution: Execution, calm: readonly SendRecording[]): Execution {
  const hazards = execution.hazards.map((report) => {
    const events = report.events.map((event) => {
      // Parallel workers have brokers of their own, which may fire in the same millisecond.
      const own = (execution.sends ?? []).filter(({ rejectedAt }) => rejectedAt === event.time)
      const isKnown = own.length === 1 && [...own, ...calm].every(isCurrent)
      return compareWithCalm(event, isKnown ? own[0] : undefined, calm)
    })
    return { ...report, events }
  })
  return { ...execution, hazards }
}

/** Returns a recording of each output. Those that are most worth an execution come first. */
function outputsIn({ calm: { sends = [] }, accepted }: Evidence): SendRecording[] {
  const distinct = sends
    .filter((one) => one === sends.find((other) => isSamePair(one, other)))
    .map((one) => sends.find((other) => isSamePair(one, other) && other.doubt) ?? one)
  const rank = (recording: SendRecording): number => {
    if (recording.doubt !== undefined || accepted.acceptsTopic(recording.output, 'failed-send'))
      return 3
    if (isDeadLetterTopic(recording.output, recording.input)) return 2
    return distinct.find(({ output }) => output === recording.output) === recording ? 0 : 1
  }
  return distinct.toSorted((a, b) => rank(a) - rank(b))
}

/** A recording's `input` is chosen by timing alone. Keys and client IDs may point to another. */
function ownInputOf(calm: SendRecording): string {
  return isCurrent(calm) ? maskedTopic(possibleWriters(calm, calm)[0]!.topic) : calm.input
}

/** A fixture from an older installation of Samsa records fewer facts. */
function isCurrent(recording: SendRecording): boolean {
  return 'producer' in recording
}

function isSamePair(a: TopicPair, b: TopicPair): boolean {
  return a.input === b.input && a.output === b.output
}
