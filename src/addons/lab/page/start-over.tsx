// Controls for restarting or skipping when the cluster no longer matches the lesson.
import { t } from '../language.ts'
import type { Course } from './course.ts'
import { MenuItem, Popover } from './popover.tsx'

export function StartOver({ course }: { readonly course: Course }) {
  return (
    <Popover name="start over" class="button plain" label={t`Start over`}>
      {(close) => (
        <div class="menu" onClick={close}>
          <MenuItem name="step again" does={() => course.startAt(course.step)}>
            {t`Restart this step`}
          </MenuItem>
          {course.step > 0 && (
            <MenuItem name="lesson again" does={() => course.restartLesson()}>
              {t`Restart the lesson`}
            </MenuItem>
          )}
          {!course.isDone && (
            <MenuItem name="skip" does={() => course.skip()}>
              {t`Skip this step`}
            </MenuItem>
          )}
        </div>
      )}
    </Popover>
  )
}

/** Shown when the worker of a run failed with an error or could not be loaded. */
export function Failure({ course, why }: { readonly course: Course; readonly why: string }) {
  return (
    <div class="notice bad failure" role="alert">
      <p>{t`The cluster stopped because of an error.`}</p>
      <pre>{why}</pre>
      <button
        type="button"
        class="button"
        data-act="start over"
        onClick={() => course.startAt(course.step)}
      >
        {t`Start over`}
      </button>
    </div>
  )
}
