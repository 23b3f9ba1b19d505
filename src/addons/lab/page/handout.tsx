// Printable lessons with every step, space for answers, and the glossary terms used. The answers
// are on a separate last page, so that a teacher can withhold them.
import { TERMS } from '../../ui/terms.ts'
import { checkText } from '../check-text.ts'
import { t, translated } from '../language.ts'
import type { Lesson, Step } from '../lesson.ts'
import { numberedTitle, numberOfLesson } from '../library.ts'
import './handout.css'
import { inline, Paragraph, termsIn } from './lesson-text.tsx'

interface Sheet {
  readonly name: string
  readonly lesson: Lesson
}

interface HandoutProps {
  readonly sheets: readonly Sheet[]
  /** The lesson name from the URL, if no such lesson exists. */
  readonly lacked: string | undefined
}

export function Handout({ sheets, lacked }: HandoutProps) {
  const answers = sheets.flatMap(({ name, lesson }) =>
    lesson.steps.flatMap((step, i) =>
      step.answer === '' ? [] : [{ step, at: stepLabel(name, i) }],
    ),
  )
  return (
    <div class="handout">
      <button type="button" class="button main print" onClick={() => print()}>
        {t`Print`}
      </button>
      {lacked !== undefined && <p class="notice warn">{t`Lesson “${lacked}” was not found.`}</p>}
      {sheets.map((sheet) => (
        <LessonSheet key={sheet.name} {...sheet} />
      ))}
      {answers.length > 0 && (
        <article>
          <h1>{t`Answers`}</h1>
          {answers.map(({ step, at }) => (
            <section key={at}>
              <h2>
                <span>{at}</span> {inline(step.question)}
              </h2>
              <p>{inline(step.answer)}</p>
            </section>
          ))}
        </article>
      )}
    </div>
  )
}

function stepLabel(name: string, index: number): string {
  return `${numberOfLesson(name) ?? name}.${index + 1}`
}

function LessonSheet({ name, lesson }: Sheet) {
  const texts = lesson.steps.flatMap(({ text, question }) => [...text, question])
  const words = [...new Set(texts.flatMap(termsIn))]
  return (
    <article>
      <h1>{numberedTitle(name, lesson.title)}</h1>
      <p class="about">{inline(lesson.about)}</p>
      {lesson.steps.map((step, i) => (
        <StepSection key={i} step={step} at={stepLabel(name, i)} />
      ))}
      {words.length > 0 && (
        <dl class="words" aria-label={t`Glossary`}>
          {words.map((word) => (
            <div key={word}>
              <dt>{translated(word)}</dt> <dd>{translated(TERMS[word])}</dd>
            </div>
          ))}
        </dl>
      )}
    </article>
  )
}

/** Renders a step. If it has a question, its checks are omitted because they reveal the answer. */
function StepSection({ step, at }: { readonly step: Step; readonly at: string }) {
  return (
    <section>
      <h2>
        <span>{at}</span> {step.title}
      </h2>
      {step.text.map((paragraph, i) => (
        <Paragraph key={i} text={paragraph} />
      ))}
      {step.question !== '' && <p class="to-answer">{inline(step.question)}</p>}
      {step.question === '' && step.checks.length > 0 && (
        <ul class="to-tick">
          {step.checks.map((check, i) => (
            <li key={i}>{checkText(check)}</li>
          ))}
        </ul>
      )}
    </section>
  )
}
