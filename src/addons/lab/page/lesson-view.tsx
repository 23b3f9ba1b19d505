// Shows the current step of a lesson next to the cluster, or above it on a narrow screen.
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { checkText } from '../check-text.ts'
import { t } from '../language.ts'
import type { Lesson, Step } from '../lesson.ts'
import type { Course } from './course.ts'
import { inline, Paragraph } from './lesson-text.tsx'
import { StartOver } from './start-over.tsx'

interface LessonProps {
  readonly course: Course
  readonly lesson: Lesson
  readonly isDemonstrating: boolean
}

export function LessonView({ course, lesson, isDemonstrating }: LessonProps) {
  const { step, isDone, showsAnswer, mayHaveSlipped } = course
  const shown = lesson.steps[step]!
  const isEndOfCourse =
    course.index === course.library.lessons.length - 1 && step === lesson.steps.length - 1
  const [isFolded, setIsFolded] = useState(false)
  const text = useRef<HTMLDivElement>(null)
  const firstStep = useRef<Step | undefined>(shown)
  useLayoutEffect(() => {
    setIsFolded(false)
    text.current!.scrollTop = 0
    if (shown === firstStep.current) return
    firstStep.current = undefined
    focusStep(text.current!)
  }, [shown])
  useLayoutEffect(() => {
    if (showsAnswer) text.current!.querySelector('.question')?.scrollIntoView({ block: 'nearest' })
  }, [showsAnswer])
  // The checks show what is missing, but on a small screen they are below the visible text.
  const hasHint = mayHaveSlipped || (!isDone && course.obstacle !== undefined)
  useLayoutEffect(() => {
    if (hasHint) text.current!.querySelector('.checks')?.scrollIntoView({ block: 'nearest' })
  }, [hasHint, mayHaveSlipped])
  return (
    <section
      class={`lesson ${isFolded ? 'folded' : ''}`}
      aria-label={t`Lesson`}
      data-step={step}
      data-done={isDone}
    >
      <StepDots course={course} lesson={lesson} />
      <div class="step" ref={text}>
        <h1>{lesson.title}</h1>
        {step === 0 && <p class="about">{inline(lesson.about)}</p>}
        <h2 tabIndex={-1}>{shown.title}</h2>
        {shown.text.map((paragraph, i) => (
          <Paragraph key={i} text={paragraph} />
        ))}
        {shown.question !== '' && <Question course={course} step={shown} />}
        {shown.checks.length > 0 && <Checks course={course} step={shown} />}
        {isEndOfCourse && (
          <p>
            {t`Now write your own Kafka programs, and let Samsa check them:`}{' '}
            <code>samsa exercise</code>
          </p>
        )}
      </div>
      <StuckNotice course={course} />
      {course.hasPaused && (
        <p class="notice time-paused" role="status">
          {t`Time is paused so that you can study the picture.`}
        </p>
      )}
      <div class="lesson-acts">
        <StepActions {...{ course, isDemonstrating }} step={shown} />
        <StartOver course={course} />
        <button
          type="button"
          class="button icon plain fold"
          aria-label={t`Show or hide the step's text`}
          aria-expanded={!isFolded}
          onClick={() => setIsFolded(!isFolded)}
        >
          {isFolded ? '▾' : '▴'}
        </button>
      </div>
    </section>
  )
}

/** Moves the focus to a new step, because the button that has opened it is now disabled or gone. */
function focusStep(text: HTMLElement): void {
  const focused = document.activeElement
  const isInUse = focused !== document.body && !text.parentElement!.contains(focused)
  if (!isInUse) text.querySelector('h2')!.focus({ preventScroll: true })
}

function StuckNotice({ course }: Pick<LessonProps, 'course'>) {
  if (course.seemsStuck) {
    return (
      <p class="notice warn stuck" role="status">
        {t`This step seems stuck. The cluster's current state may prevent it from finishing.`}{' '}
        <button type="button" class="link" data-act="skip" onClick={() => course.skip()}>
          {t`Skip this step`}
        </button>
      </p>
    )
  }
  if (course.nearMiss !== undefined && !course.isDone) {
    const { written, expected } = course.nearMiss
    return (
      <p class="notice near-miss" role="status">
        {t`You wrote “${written}”, but this step needs exactly “${expected}”.`}
      </p>
    )
  }
  const obstacle = course.isDone ? undefined : course.obstacle
  if (!course.mayHaveSlipped) {
    return obstacle === undefined ? null : (
      <p class="notice obstacle" role="status">
        {obstacle}
      </p>
    )
  }
  const open = course.lesson!.steps[course.step]!.checks[course.truths.indexOf(false)]
  return (
    <p class="notice slipped" role="status">
      {obstacle ?? (open && t`Not yet true: ${checkText(open)}.`)}{' '}
      {t`Stuck? You can retry with a fresh cluster.`}{' '}
      <button type="button" class="link" onClick={() => course.startAt(course.step)}>
        {t`Restart this step`}
      </button>
    </p>
  )
}

function StepDots({ course, lesson }: Pick<LessonProps, 'course' | 'lesson'>) {
  const { step, reached, furthestStep } = course
  return (
    <ol class="dots" aria-label={t`Steps`}>
      {lesson.steps.map(({ title }, i) => (
        <li key={i}>
          <button
            type="button"
            aria-label={title}
            title={title}
            aria-current={i === step ? 'step' : undefined}
            class={i < reached ? 'done' : ''}
            disabled={i > furthestStep}
            onClick={() => course.go(i)}
          />
        </li>
      ))}
    </ol>
  )
}

interface StepProps {
  readonly course: Course
  readonly step: Step
}

function StepActions({
  course,
  step,
  isDemonstrating,
}: StepProps & Pick<LessonProps, 'isDemonstrating'>) {
  const { isDone, isLast } = course
  return (
    <>
      {step.does.length > 0 && (
        <button
          type="button"
          class="button"
          data-act="show"
          title="N"
          disabled={isDemonstrating || isDone}
          onClick={() => course.show()}
        >
          {t`Show me`}
        </button>
      )}
      {!isLast && (
        <button
          type="button"
          class="button main"
          data-act="next"
          title="N"
          disabled={!isDone}
          onClick={() => course.go(course.step + 1)}
        >
          {t`Next step`}
        </button>
      )}
      {isLast && course.hasNextLesson && (
        <button
          type="button"
          class="button main"
          data-act="next-lesson"
          title="N"
          onClick={() => course.startAt(0, course.index + 1)}
        >
          {t`Next lesson`}
        </button>
      )}
    </>
  )
}

function Question({ course, step }: StepProps) {
  const { showsAnswer } = course
  return (
    <div class="question">
      <p>{inline(step.question)}</p>
      {step.answer !== '' && showsAnswer && <p class="answer">{inline(step.answer)}</p>}
      {step.answer !== '' && !showsAnswer && (
        <button
          type="button"
          class="link"
          data-act="answer"
          onClick={() => course.showAnswer(true)}
        >
          {t`Show the answer`}
        </button>
      )}
    </div>
  )
}

function Checks({ course, step }: StepProps) {
  return (
    <ul class="checks">
      {step.checks.map((check, i) => {
        const isTrue = course.isDone || course.truths[i] === true
        if (!course.isDone && !course.showsOpenChecks) return null
        return (
          <li key={i} class={isTrue ? 'true' : ''}>
            <span aria-label={isTrue ? t`done` : t`not yet`}>{isTrue ? '✓' : '○'}</span>{' '}
            {checkText(check)}
          </li>
        )
      })}
    </ul>
  )
}
