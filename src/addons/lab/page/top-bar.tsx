// The top bar: lesson selector, glossary, share button and menu.
import { useState } from 'preact/hooks'
import { Beetle } from '../../ui/beetle.tsx'
import { ThemeButton } from '../../ui/theme-button.tsx'
import { t } from '../language.ts'
import { numberedTitle } from '../library.ts'
import { Choice } from './choice.tsx'
import type { Course } from './course.ts'
import { toggleFullScreen } from './full-screen.ts'
import { replaceUrl } from './page-address.ts'
import { MenuItem, Popover } from './popover.tsx'
import { inLanguage } from './page-language.ts'

interface BarProps {
  readonly course: Course
  readonly toggleGlossary: () => void
}

export function TopBar({ course, toggleGlossary }: BarProps) {
  const { lessons } = course.library
  const { finished } = course.bookmarks.now
  const themes = { system: t`Theme: system`, light: t`Theme: light`, dark: t`Theme: dark` }
  return (
    <header class="top">
      <h1>
        <Beetle /> <span>{t`Samsa lab`}</span>
      </h1>
      <select
        class="field"
        name="lesson"
        aria-label={t`Lesson`}
        value={course.index}
        onChange={({ currentTarget }) => course.choose(Number(currentTarget.value))}
      >
        {lessons.map((lesson, i) => (
          <option key={lesson.name} value={i}>
            {numberedTitle(lesson.name, inLanguage(lesson, course.language).title)}
            {finished.includes(lesson.name) && ' ✓'}
          </option>
        ))}
        <option value={-1}>{t`Sandbox (no lesson)`}</option>
      </select>
      <span class="room" />
      <span class="if-wide">
        <FreshCluster course={course} />
      </span>
      <button type="button" class="button" data-open="glossary" onClick={toggleGlossary}>
        {t`Glossary`}
      </button>
      <span class="if-wide">
        <Share course={course} />
        <ThemeButton labels={themes} />
      </span>
      <Popover name="menu" class="button icon" label="☰" title={t`Menu`} side="end">
        {(close) => (
          <div class="menu">
            <span class="if-narrow">
              <FreshCluster course={course} />
              <Share course={course} />
              <ThemeButton labels={themes} />
            </span>
            <Menu course={course} close={close} />
          </div>
        )}
      </Popover>
    </header>
  )
}

/** The top bar of an embedded lab, with the lesson title and a link to the full page. */
export function EmbeddedBar({ course }: Pick<BarProps, 'course'>) {
  return (
    <header class="top">
      <h1>
        <Beetle /> {course.lesson?.title ?? t`Samsa lab`}
      </h1>
      <span class="room" />
      <FreshCluster course={course} />
      <a
        href="./"
        target="_blank"
        onClick={({ currentTarget }) => (currentTarget.href = course.address)}
      >
        {t`Open the lab`} ↗
      </a>
    </header>
  )
}

function Menu({ course, close }: Pick<BarProps, 'course'> & { readonly close: () => void }) {
  const { name, language, library } = course
  const [isConfirming, setIsConfirming] = useState(false)
  const handout = `?lang=${language}&handout`
  return (
    <>
      <div class="menu" onClick={close}>
        {document.fullscreenEnabled && (
          <MenuItem name="full screen" does={toggleFullScreen}>
            {t`Full screen`} <kbd>F</kbd>
          </MenuItem>
        )}
        {name !== '' && (
          <a
            class="button plain"
            href={`${handout}&lesson=${encodeURIComponent(name)}`}
            target="_blank"
          >
            {t`Handout for this lesson`}
          </a>
        )}
        <a class="button plain" href={handout} target="_blank">
          {t`Handout for all lessons`}
        </a>
      </div>
      <div onClick={isConfirming ? close : undefined} class="menu">
        <MenuItem
          name="forget"
          does={() => (isConfirming ? course.forget() : setIsConfirming(true))}
        >
          {isConfirming ? t`Click again to confirm` : t`Reset my progress`}
        </MenuItem>
      </div>
      <div class="settings">
        <Choice
          label={t`Language`}
          name="language"
          value={language}
          choose={(code) => course.setLanguage(code)}
        >
          {[...library.languages].map(([code, one]) => [code, one.name])}
        </Choice>
        <p class="faint">{t`Space: play or pause. ← and →: previous or next event. N and P: next or previous lesson step.`}</p>
      </div>
    </>
  )
}

/** The sandbox's restart button. Lessons have their own, next to the steps. */
function FreshCluster({ course }: Pick<BarProps, 'course'>) {
  if (course.index >= 0) return null
  return (
    <button type="button" class="button" data-act="start over" onClick={() => course.startAt(0)}>
      {t`Start over`}
    </button>
  )
}

const LOCAL_HOSTS = ['localhost', '127.0.0.1', '[::1]']

function Share({ course }: Pick<BarProps, 'course'>) {
  const [shared, setShared] = useState<string>()
  const share = ({ currentTarget }: { readonly currentTarget: HTMLElement }): void => {
    const { address } = course
    replaceUrl(address)
    // Safari does not focus a clicked button, so it would never lose the focus.
    currentTarget.focus()
    setShared(t`Copy the link from the address bar`)
    // The clipboard is unavailable without HTTPS, and the user may deny access to it.
    navigator.clipboard?.writeText(address).then(
      () => setShared(t`Copied`),
      () => undefined,
    )
  }
  return (
    <span class="popover share">
      <button
        type="button"
        class="button"
        data-act="share"
        onClick={share}
        onBlur={() => setShared(undefined)}
      >
        {t`Share this moment`}
      </button>
      {shared !== undefined && (
        <span class="panel end" role="status">
          <b>{shared}</b>
          {LOCAL_HOSTS.includes(location.hostname) &&
            t`The link points to this computer. To open it, the recipient must run “samsa learn”.`}
        </span>
      )}
    </span>
  )
}
