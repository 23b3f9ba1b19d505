// Lessons on paper: every step, room to answer its question, and the words that it uses. The
// answers have the last page to themselves, so that a teacher can keep it.
import { TERMS } from '../../ui/terms.ts'
import { t, translated } from '../language.ts'
import type { Lesson, Step } from '../lesson.ts'
import './handout.css'
import { checkText, inline, Paragraph, termsIn } from './lesson-text.tsx'

export interface Sheet {
  /** As in the list of lessons. */
  readonly number: number
  readonly lesson: Lesson
}

interface HandoutProps {
  readonly sheets: readonly Sheet[]
  /** The address names this lesson, and there is none of that name. */
  readonly lacked: string | undefined
}

export function Handout({ sheets, lacked }: HandoutProps) {
  const answers = sheets.flatMap(({ number, lesson }) =>
    lesson.steps.flatMap((step, i) =>
      step.answer === '' ? [] : [{ step, at: `${number}.${i + 1}` }],
    ),
  )
  return (
    <div class="handout">
      <button type="button" class="button main print" onClick={() => print()}>
        {t`Print`}
      </button>
      {lacked !== undefined && <p class="notice warn">{t`Lesson “${lacked}” was not found.`}</p>}
      {sheets.map((sheet) => (
        <LessonSheet key={sheet.number} {...sheet} />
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

function LessonSheet({ number, lesson }: Sheet) {
  const texts = lesson.steps.flatMap(({ text, question }) => [...text, question])
  const words = [...new Set(texts.flatMap(termsIn))]
  return (
    <article>
      <h1>
        {number}. {lesson.title}
      </h1>
      <p class="about">{inline(lesson.about)}</p>
      {lesson.steps.map((step, i) => (
        <StepSection key={i} step={step} at={`${number}.${i + 1}`} />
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

/** Checks would give the answer to a question away. */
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
