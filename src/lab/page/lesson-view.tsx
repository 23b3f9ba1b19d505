// One lesson beside the cluster: a step at a time, done when the cluster says so.
import type { ComponentChildren } from 'preact'
import { Term } from '../../page/term.tsx'
import { TERMS, type TermName } from '../../page/terms.ts'
import { t } from '../language.ts'
import type { Lesson, Step } from '../lesson.ts'
import type { Player } from './player.ts'

interface LessonProps {
  readonly lesson: Lesson
  /** Which checks of the step are true at this moment. */
  readonly truths: readonly boolean[]
  readonly player: Player
  readonly step: number
  /** Steps before this one are done. */
  readonly reached: number
  readonly go: (step: number) => void
  /** undefined after the last lesson. */
  readonly next: (() => void) | undefined
}

export function LessonView({ lesson, truths, player, step, reached, go, next }: LessonProps) {
  const shown = lesson.steps[step]!
  const isDone = step < reached || shown.checks.length === 0
  const isLast = step === lesson.steps.length - 1
  return (
    <section class="lesson" aria-label="Lesson" data-step={step} data-done={isDone}>
      <ol class="dots" aria-label="Steps">
        {lesson.steps.map(({ title }, i) => (
          <li key={title}>
            <button
              type="button"
              aria-label={title}
              aria-current={i === step ? 'step' : undefined}
              class={i < reached ? 'done' : ''}
              disabled={i > reached}
              onClick={() => go(i)}
            />
          </li>
        ))}
      </ol>
      <h1>{lesson.title}</h1>
      {step === 0 && <p class="about">{lesson.about}</p>}
      <h2>{shown.title}</h2>
      {shown.text.map((paragraph, i) => (
        <Paragraph key={i} text={paragraph} />
      ))}
      {shown.question !== '' && (
        <Question key={shown.title} step={shown} isOpen={isDone && shown.checks.length > 0} />
      )}
      {shown.checks.length > 0 && <Checks {...{ shown, truths, isDone }} />}
      <p class="lesson-acts">
        {shown.does.length > 0 && !isDone && (
          <button
            type="button"
            class="button"
            data-act="show"
            disabled={player.isDemonstrating}
            onClick={() => player.demonstrate(shown.does)}
          >
            Show me
          </button>
        )}
        {!isLast && (
          <button
            type="button"
            class="button main"
            data-act="next"
            disabled={!isDone}
            onClick={() => go(step + 1)}
          >
            Next step
          </button>
        )}
        {isLast && next !== undefined && (
          <button type="button" class="button main" data-act="next-lesson" onClick={next}>
            Next lesson
          </button>
        )}
      </p>
    </section>
  )
}

function Question({ step, isOpen }: { readonly step: Step; readonly isOpen: boolean }) {
  return (
    <div class="question">
      <p>{inline(step.question)}</p>
      {step.answer !== '' && (
        <details open={isOpen}>
          <summary>{t`The answer`}</summary>
          <p>{inline(step.answer)}</p>
        </details>
      )}
    </div>
  )
}

interface ChecksProps extends Pick<LessonProps, 'truths'> {
  readonly shown: Step
  readonly isDone: boolean
}

function Checks({ shown, truths, isDone }: ChecksProps) {
  return (
    <ul class="checks">
      {shown.checks.map((check, i) => {
        const isTrue = isDone || truths[i] === true
        return (
          <li key={check} class={isTrue ? 'true' : ''}>
            <span aria-label={isTrue ? 'done' : 'open'}>{isTrue ? '✓' : '○'}</span>{' '}
            {check.replaceAll(/"(.+?)"/g, '“$1”')}
          </li>
        )
      })}
    </ul>
  )
}

function Paragraph({ text }: { readonly text: string }) {
  if (text.startsWith('    ')) {
    const lines = text.slice(4).split('\n')
    return (
      <pre class="program">
        {lines.map((line, i) => (
          <span key={i}>{line}</span>
        ))}
      </pre>
    )
  }
  return <p>{inline(text)}</p>
}

/** `code`, *words that stand on the page*, and [terms] with their explanation. */
function inline(text: string): ComponentChildren[] {
  return text.split(/(`[^`]+`|\*[^*]+\*|\[[^\]]+\])/).map((part, i) => {
    const inner = part.slice(1, -1)
    if (part.startsWith('`')) return <code key={i}>{inner}</code>
    if (part.startsWith('*')) return <em key={i}>{inner}</em>
    if (part.startsWith('[') && Object.hasOwn(TERMS, inner)) {
      return <Term key={i} name={inner as TermName} />
    }
    return part
  })
}
