// The page layout: top bar, lesson, clusters, detail panels and timeline.
import type { ComponentChild } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import { t } from '../language.ts'
import { valuesIn } from '../near-miss.ts'
import { ComparisonView } from './comparison-view.tsx'
import { StepInstructions } from './consumer-form.tsx'
import { StepChecks } from './writer.tsx'
import type { Course } from './course.ts'
import { MessageView, RecordView } from './details.tsx'
import { Glossary } from './glossary.tsx'
import './lab.css'
import './log.css'
import './frame.css'
import { LessonView } from './lesson-view.tsx'
import type { Player } from './player.ts'
import { Stage } from './stage.tsx'
import { Failure } from './start-over.tsx'
import { Timeline } from './timeline.tsx'
import { EmbeddedBar, TopBar } from './top-bar.tsx'
import { ShownConcepts } from './shown.tsx'

interface PageProps {
  readonly player: Player
  readonly course: Course
}

export function Page({ player, course, isEmbedded }: PageProps & { readonly isEmbedded: boolean }) {
  const [, redraw] = useState(0)
  const [showsGlossary, setShowsGlossary] = useState(false)
  useEffect(() => {
    // The worker may have reported between the first render and this effect.
    redraw((count) => count + 1)
    return player.listen(() => redraw((count) => count + 1))
  }, [player])
  const { lesson, language, index, bookmarks } = course
  useEffect(() => {
    document.title = lesson === undefined ? t`Samsa lab` : `${lesson.title} · ${t`Samsa lab`}`
  }, [lesson?.title, language])
  // The time changes in every frame, but these parts do not depend on it.
  const bar = useMemo(
    () =>
      isEmbedded ? (
        <EmbeddedBar course={course} />
      ) : (
        <TopBar course={course} toggleGlossary={() => setShowsGlossary((shows) => !shows)} />
      ),
    [language, index, bookmarks.now],
  )
  const glossary = useMemo(
    () => showsGlossary && <Glossary course={course} close={() => setShowsGlossary(false)} />,
    [showsGlossary, language],
  )
  const { step, reached, truths, seemsStuck, mayHaveSlipped, showsAnswer, showsOpenChecks } = course
  const { isDemonstrating } = player
  const flags = [
    ...truths,
    seemsStuck,
    mayHaveSlipped,
    showsAnswer,
    showsOpenChecks,
    isDemonstrating,
    course.hasPaused,
    course.furthestStep,
    JSON.stringify(course.nearMiss),
    course.obstacle,
  ].join()
  const steps = useMemo(
    () => lesson && <LessonView {...{ course, lesson, isDemonstrating }} />,
    [lesson, language, step, reached, flags],
  )
  const layout = [
    'lab',
    player.run.setup.simulation === undefined ? '' : 'watching',
    lesson === undefined ? '' : 'with-lesson',
    player.shown.length > 1 ? 'side-by-side' : '',
    isEmbedded ? 'embedded' : '',
  ]
  return (
    <div class={layout.join(' ')}>
      {bar}
      <main>
        {steps}
        <StepInstructions.Provider value={lesson?.steps[step]?.does}>
          <StepChecks.Provider value={lesson?.steps[step]?.checks}>
            <ShownConcepts.Provider value={course.concepts}>
              <Clusters key={`${course.openings} ${language}`} {...{ player, course, glossary }} />
            </ShownConcepts.Provider>
          </StepChecks.Provider>
        </StepInstructions.Provider>
      </main>
      <Timeline player={player} course={course} />
    </div>
  )
}

function Clusters({ player, course, glossary }: PageProps & { readonly glossary: ComponentChild }) {
  const { run, shown, selected } = player
  const [record, setRecord] = useState<string>()
  const hasStarted = run.recording.events.length > 0
  const { lesson, step, eventBeforeStep } = course
  const values = useMemo(() => valuesIn(lesson?.steps.slice(0, step + 1) ?? []), [lesson, step])
  // The inspector of an earlier step could cover the subjects of this one.
  useEffect(() => setRecord(undefined), [step])
  const failure = shown.find((one) => one.failure !== undefined)?.failure
  return (
    <>
      <div class="middle">
        {course.library.problems.map(({ file, why }) => (
          <p key={file.name} class="notice bad">
            {file.name}: {why}
          </p>
        ))}
        {course.notice !== undefined && <p class="notice warn">{course.notice()}</p>}
        {failure !== undefined && <Failure course={course} why={failure} />}
        {!hasStarted && failure === undefined && <p class="waiting">{t`Starting the lab…`}</p>}
        {hasStarted && <ComparisonView player={player} />}
        <div class="stages">
          {(hasStarted ? shown : []).map((one) => (
            <Stage
              key={one.name}
              {...{ player, values, eventBeforeStep }}
              step={lesson?.steps[step]}
              isDone={course.isDone}
              run={one}
              selected={record}
              select={setRecord}
            />
          ))}
        </div>
      </div>
      {(glossary !== false || selected !== undefined || record !== undefined) && (
        <aside class="side">
          <MessageView player={player} />
          {record !== undefined && (
            <RecordView
              place={record}
              record={run.recording.view.records.get(record)}
              close={() => setRecord(undefined)}
            />
          )}
          {glossary}
        </aside>
      )}
    </>
  )
}
