// The published durations of everyday tasks, each with that of a peer in the same run. The scripts
// that measure them write this file when they are given --publish.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { type Commit, currentCommit, describeMachine, type Machine } from '../machine.ts'

export const TASK_RESULTS = 'bench/tasks/results.json'

export type TaskName = 'container' | 'tracing' | 'csv'

/** In milliseconds. */
export interface Durations {
  readonly samsa: readonly number[]
  readonly peer: readonly number[]
}

export interface TaskResult extends Durations {
  readonly date: string
  readonly commit: Commit
  readonly machine: Machine
}

export type TaskResults = Readonly<Partial<Record<TaskName, TaskResult>>>

const file = path.join(import.meta.dirname, 'results.json')

export function readTaskResults(): TaskResults {
  return existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as TaskResults) : {}
}

export function writeTaskResult(name: TaskName, { samsa, peer }: Durations): void {
  const rounded = (all: readonly number[]) => all.map((ms) => Number(ms.toFixed(1)))
  const result: TaskResult = {
    date: new Date().toISOString(),
    commit: currentCommit(),
    machine: describeMachine(),
    samsa: rounded(samsa),
    peer: rounded(peer),
  }
  writeFileSync(file, `${JSON.stringify({ ...readTaskResults(), [name]: result }, null, 2)}\n`)
}
