// Where somebody is in the lessons. A step that the cluster says is done stays done, and every step
// has a way on: the cluster goes to its beginning or its end by playing the lesson's `do:` lines.
import { holds } from '../conditions.ts'
import type { Setup } from '../events.ts'
import { t } from '../language.ts'
import type { Lesson, Step } from '../lesson.ts'
import { indexOfLesson, type Library, type NamedLesson } from '../library.ts'
import type { BookmarkStore } from './bookmark-store.ts'
import {
  addressOf,
  forgetWishes,
  NO_LESSON,
  placeInAddress,
  simulationInAddress,
  type Wishes,
} from './page-address.ts'
import type { Opening, Player } from './player.ts'
import type { Run } from './run.ts'
import { inLanguage, speakOnPage } from './speech.ts'

const FREE: Setup = { seed: 1, topics: [{ name: 'orders', partitions: 1, replicas: 3 }] }

/** Virtual time after *Show me* or after the last act; then the page offers other ways on. */
const PATIENCE_MS = 20_000

export class Course {
  readonly library: Library
  readonly bookmarks: BookmarkStore
  /** Of the lesson; -1: none. */
  index = -1
  step = 0
  /** Steps before this one are done. */
  reached = 0
  /** Which checks of the step are true at this moment. */
  truths: readonly boolean[] = []
  /** Counts the clusters that were opened: forms and selections end with theirs. */
  openings = 0
  language: string
  /** Why the page shows something else than was asked for. */
  notice: (() => string) | undefined
  /** undefined: the answer is open as soon as the step is done. */
  #showsAnswer: boolean | undefined
  #shownAt = Infinity
  #actsBeforeStep = 0
  /** The run that is on its way to a step. */
  #jumping: Run | undefined
  /** When it came there, or the earliest moment to which the learner has gone back since. */
  #arrivedAt = 0
  #checked: readonly unknown[] = []
  readonly #player: Player
  readonly #isEmbedded: boolean

  constructor(
    player: Player,
    library: Library,
    bookmarks: BookmarkStore,
    wishes: Wishes & { readonly language: string },
  ) {
    this.#player = player
    this.library = library
    this.bookmarks = bookmarks
    this.language = wishes.language
    this.#isEmbedded = wishes.form === 'embed'
    this.#begin(wishes)
    player.listen(() => this.#look())
  }

  /** In the language of the page. */
  get lesson(): Lesson | undefined {
    return this.#named && inLanguage(this.#named, this.language)
  }

  get name(): string {
    return this.#named?.name ?? ''
  }

  get isDone(): boolean {
    return this.step < this.reached || this.#current?.checks.length === 0
  }

  get isLast(): boolean {
    return this.step + 1 === this.#named?.steps.length
  }

  get hasNextLesson(): boolean {
    return !this.#isEmbedded && this.index + 1 < this.library.lessons.length
  }

  /** *Show me* has not brought the step to its end. */
  get seemsStuck(): boolean {
    return this.#hasWaitedSince(this.#shownAt)
  }

  /** The learner's own acts have not brought the step to its end. */
  get mayHaveSlipped(): boolean {
    return this.#hasActed && this.#hasWaitedSince(this.#player.lastActAt)
  }

  get showsAnswer(): boolean {
    return this.#showsAnswer ?? (this.isDone && this.truths.length > 0)
  }

  /** Open checks would give the answer to a question away. After the first act of the step they
   * are needed: only they tell a learner who has slipped what is missing. */
  get showsOpenChecks(): boolean {
    return this.#current?.answer === '' || this.showsAnswer || this.#hasActed
  }

  get address(): string {
    const { version } = this.library
    return addressOf(this.#player, { version, lesson: this.name, step: this.step })
  }

  /** Opens a lesson at the step where it was left. */
  choose(index: number): void {
    const name = this.library.lessons[index]?.name ?? ''
    const { steps } = this.bookmarks.now
    this.startAt(Object.hasOwn(steps, name) ? steps[name]! : 0, index)
  }

  /** A fresh cluster, as it is when the step begins. */
  startAt(wanted: number, index = this.index): void {
    const step = this.#within(index, wanted)
    this.#jump(index, step, step)
    this.#keepStep()
  }

  /** A fresh cluster, paused at the moment at which the step has just been done. */
  see(index: number, step: number): void {
    this.#jump(index, step, step + 1)
    this.#player.isPlaying = false
    this.#player.changed()
  }

  skip(): void {
    // Without `do:` lines nothing can play the step: the cluster stays as it is.
    if (this.#current?.does.length === 0 && this.#player.run.failure === undefined) {
      this.reached = Math.max(this.reached, this.step + 1)
    } else this.#jump(this.index, this.step, this.step + 1)
    this.#keepStep()
    this.#player.changed()
  }

  go(step: number): void {
    if (this.#named === undefined || step === this.step) return
    forgetWishes('#')
    if (this.isDone) this.reached = Math.max(this.reached, step)
    this.#enter(step)
    this.#player.endDemonstration()
    this.#keepStep()
    this.#player.changed()
  }

  show(): void {
    this.#shownAt = Math.min(this.#shownAt, this.#player.time)
    this.#player.demonstrate(this.#current?.does ?? [])
  }

  showAnswer(isShown: boolean): void {
    this.#showsAnswer = isShown
    this.#player.changed()
  }

  /** The one key of a lecture: shows the step, then its answer, then goes to the next. */
  forward(): void {
    const step = this.#current
    if (step === undefined || this.#jumping !== undefined) return
    if (this.seemsStuck || this.#player.run.failure !== undefined) this.skip()
    else if (!this.isDone) {
      if (this.#shownAt === Infinity) this.show()
      else if (!this.#player.isPlaying) this.#player.toggle()
    } else if (step.answer !== '' && !this.showsAnswer) this.showAnswer(true)
    else if (!this.isLast) this.go(this.step + 1)
    else if (this.hasNextLesson) this.startAt(0, this.index + 1)
  }

  speak(language: string): void {
    this.language = language
    speakOnPage(this.library, language)
    this.bookmarks.change({ language })
    forgetWishes('lang')
    for (const run of this.#player.runs) run.retell()
    this.#player.changed()
  }

  /** For the next learner at this machine. */
  forget(): void {
    this.bookmarks.change({ steps: {}, finished: [] })
    this.startAt(0, 0)
  }

  get #hasActed(): boolean {
    return this.#player.actCount > this.#actsBeforeStep
  }

  get #named(): NamedLesson | undefined {
    return this.library.lessons[this.index]
  }

  get #current(): Step | undefined {
    return this.#named?.steps[this.step]
  }

  /** The way to a step does not count: somebody quick acts before the cluster is there. */
  #hasWaitedSince(time: number): boolean {
    if (this.isDone || this.#jumping !== undefined) return false
    return this.#player.time > Math.max(time, this.#arrivedAt) + PATIENCE_MS
  }

  /** Opens what the address names, or else the lesson that was open last. */
  #begin(wishes: Wishes): void {
    const simulation = simulationInAddress()
    if (simulation !== undefined) {
      return this.#player.open({ seed: simulation.seed, topics: [], simulation })
    }
    const place = placeInAddress()
    if (typeof place === 'object') {
      const index = indexOfLesson(this.library, place.lesson)
      const step = this.#within(index, place.step)
      this.#open(index, { acts: place.acts, until: place.time })
      this.step = this.reached = step
      this.#player.isPlaying = false
      const [shared, own] = [place.version, this.library.version]
      if (index < 0 && place.lesson !== '') this.#lack(place.lesson)
      else if (shared !== own) {
        this.notice = () =>
          t`This link was created with Samsa ${shared}, but this lab runs Samsa ${own}. The replay may differ from the original run.`
      }
      return
    }
    const { last = '', steps } = this.bookmarks.now
    const first = this.library.lessons[0]?.name ?? ''
    // A lesson that a teacher has just put in front is the one to see.
    const name = wishes.lesson ?? (Object.hasOwn(steps, first) ? last : first)
    this.bookmarks.change({ steps: { [first]: 0, ...steps } })
    const found = indexOfLesson(this.library, name)
    const index = found < 0 && name !== NO_LESSON ? 0 : found
    if (wishes.step === undefined) this.choose(index)
    else this.startAt(wishes.step, index)
    if (index !== found && wishes.lesson !== undefined) this.#lack(wishes.lesson)
    if (place === 'damaged') {
      this.notice = () => t`This link is incomplete or damaged, so the shared run cannot be shown.`
    }
  }

  #lack(lesson: string): void {
    this.notice = () => t`Lesson “${lesson}” was not found.`
  }

  #within(index: number, step: number): number {
    return Math.min(step, (this.library.lessons[index]?.steps.length ?? 1) - 1)
  }

  #jump(index: number, step: number, done: number): void {
    if (this.#isEmbedded) forgetWishes('#')
    else forgetWishes('lesson', 'step', '#')
    const steps = this.library.lessons[index]?.steps.slice(0, done) ?? []
    this.#enter(step)
    this.reached = done
    this.#player.isPlaying = true
    this.#open(index, { steps })
    if (done > 0) this.#jumping = this.#player.run
  }

  #open(index: number, opening: Opening): void {
    this.index = index
    this.openings++
    this.notice = this.#jumping = undefined
    this.#arrivedAt = 0
    const setup = this.#named?.setup ?? FREE
    const { begin } = this.library
    const first = JSON.stringify(begin?.setup) === JSON.stringify(setup) ? begin?.event : undefined
    this.#player.showsQuorum = this.#named?.showsQuorum ?? false
    this.#player.open(setup, { ...opening, first })
  }

  #enter(step: number): void {
    this.step = step
    this.#showsAnswer = undefined
    this.#shownAt = Infinity
    this.#actsBeforeStep = this.#player.actCount
  }

  /** A finished lesson begins at its first step the next time. */
  #keepStep(): void {
    const { name, bookmarks } = this
    if (name === '') return bookmarks.change({ last: NO_LESSON })
    const { steps, finished } = bookmarks.now
    const isOver = this.isLast && this.isDone
    const step = isOver ? 0 : this.#within(this.index, this.reached)
    bookmarks.change({
      last: name,
      steps: { ...steps, [name]: step },
      finished: isOver ? [...new Set([...finished, name])] : finished,
    })
  }

  #look(): void {
    const { run, time } = this.#player
    this.#arrivedAt = Math.min(this.#arrivedAt, time)
    // An act in the past of the way has begun another run, which will never arrive.
    if (run !== this.#jumping) this.#jumping = undefined
    else if (!run.isComing) {
      this.#jumping = undefined
      this.#arrivedAt = time
      if (run.failure !== undefined) {
        this.startAt(0)
        this.notice = () =>
          t`The lab could not replay this lesson up to that step, so the lesson has restarted.`
        return
      }
    }
    const { view, events, shown } = run.recording
    const checks = this.#current?.checks ?? []
    const checked = [run, shown, this.#current]
    if (checked.some((part, i) => part !== this.#checked[i])) {
      this.#checked = checked
      this.truths = checks.map((check) => holds(check, view) === true)
    }
    const isOpen = this.step === this.reached && checks.length > 0
    // In the past the checks may be true because the step had not begun.
    const isNow = events.length > 0 && !run.isComing && this.#player.isAtEnd(run)
    if (isOpen && isNow && this.truths.every(Boolean)) {
      this.reached++
      this.#keepStep()
    }
  }
}
