// The entry point of the lab's page, which runs real brokers on virtual time in the browser.
import { render } from 'preact'
import '../../ui/theme.css'
import { ignoreDoubleClicks } from '../../ui/double-click.ts'
import { chosenTheme, showTheme } from '../../ui/theme.ts'
import { t } from '../language.ts'
import { indexOfLesson, type Library, type LibraryFile, readLibrary } from '../library.ts'
import { BookmarkStore } from './bookmark-store.ts'
import { Course } from './course.ts'
import { followScreenSize } from './full-screen.ts'
import { Handout } from './handout.tsx'
import { keepFocus } from './keep-focus.ts'
import { listenToKeys } from './keys.ts'
import { NO_LESSON, readUrlOptions } from './page-address.ts'
import { Page } from './page.tsx'
import { Player } from './player.ts'
import { bestLanguage, inLanguage, setPageLanguage } from './page-language.ts'

async function open(library: Library, root: HTMLElement): Promise<void> {
  const urlOptions = readUrlOptions()
  const home = library.keepsBookmarks === true ? 'file' : 'browser'
  const names = library.lessons.map(({ name }) => name)
  const bookmarks = await BookmarkStore.open(urlOptions.form === 'embed' ? 'nowhere' : home, names)
  const language = bestLanguage(library, [urlOptions.language, bookmarks.now.language])
  setPageLanguage(library, language)
  if (urlOptions.form === 'handout') {
    const all = library.lessons.map((lesson) => {
      return { name: lesson.name, lesson: inLanguage(lesson, language) }
    })
    const wanted = all[indexOfLesson(library, urlOptions.lesson ?? '')]
    document.documentElement.dataset['theme'] = 'light'
    document.title = wanted?.lesson.title ?? t`Samsa lab`
    const lacked =
      wanted === undefined && urlOptions.lesson !== NO_LESSON ? urlOptions.lesson : undefined
    return render(<Handout sheets={wanted === undefined ? all : [wanted]} lacked={lacked} />, root)
  }
  const player = new Player()
  const course = new Course(player, library, bookmarks, { ...urlOptions, language })
  player.changed()
  render(<Page player={player} course={course} isEmbedded={urlOptions.form === 'embed'} />, root)
  listenToKeys(player, course)
  followScreenSize()
  ignoreDoubleClicks()
  keepFocus(root)
  addEventListener('popstate', () => course.followHistory())
  addEventListener('storage', () => {
    bookmarks.refresh()
    player.changed()
  })
  player.start()
}

async function loadLibrary(): Promise<Library> {
  const response = await fetch(new URL('lessons.json', import.meta.url))
  if (!response.ok) throw new Error(`HTTP status ${response.status}`)
  return readLibrary((await response.json()) as LibraryFile)
}

showTheme(chosenTheme())
const page = document.getElementById('page')!
// Both success and failure are rendered on the page.
void loadLibrary().then(
  (library) => open(library, page),
  (error: unknown) => {
    const why = error instanceof Error ? error.message : String(error)
    const text = `The lab cannot start because lessons.json could not be loaded (${why}). Check that it is in the same folder as this page.`
    render(
      <p class="waiting" role="alert">
        {text}
      </p>,
      page,
    )
  },
)
