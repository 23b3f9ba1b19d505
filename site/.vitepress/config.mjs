// The configuration of VitePress. ../build.mjs generates its input.
import { readFileSync } from 'node:fs'
import { slug } from 'github-slugger'
import { githubMarkdown, headingText } from '../markdown.mjs'
import { GENERATED, MANIFEST, OUTPUT } from '../paths.mjs'
import { checkRendered } from '../rendered.mjs'

/** @type {import('../paths.mjs').Manifest} */
const manifest = JSON.parse(readFileSync(MANIFEST, 'utf8'))

/** @type {import('vitepress').UserConfig<import('vitepress').DefaultTheme.Config>} */
export default {
  title: 'Samsa',
  description: 'The Kafka-compatible broker that developers run, test against and learn from',
  base: manifest.base,
  srcDir: GENERATED,
  srcExclude: ['public/**'],
  outDir: OUTPUT,
  metaChunk: true,
  // Without an icon, browsers request /favicon.ico, which is outside the path prefix.
  head: [['link', { rel: 'icon', href: `${manifest.base}logo-light.svg` }]],
  transformHtml: (_html, _file, rendered) => checkRendered(rendered),
  markdown: {
    anchor: { slugify: (heading) => slug(heading), getTokensText: headingText },
    theme: { light: 'github-light', dark: 'github-dark-default' },
    attrs: { disable: true },
    emoji: { shortcuts: {} },
    config: (md) => md.use(githubMarkdown, manifest),
  },
  // The search index is one large chunk, which is loaded only for a search.
  vite: { build: { chunkSizeWarningLimit: 3000 } },
  themeConfig: {
    logo: { light: '/logo-light.svg', dark: '/logo-dark.svg', alt: '' },
    nav: [
      { text: 'Docs', link: '/docs/', activeMatch: '^/docs/(?!course)' },
      { text: 'Examples', link: '/examples/', activeMatch: '^/examples/' },
      { text: 'Course', link: '/docs/course/', activeMatch: '^/docs/course/' },
      // The lab is a separate application. A target keeps VitePress's router from loading it.
      { text: 'Lab', link: '/lab/', target: '_self' },
      { text: 'API', link: '/api/', activeMatch: '^/api/' },
    ],
    sidebar: manifest.sidebar,
    outline: [2, 3],
    notFound: { quote: 'Search the documentation, or start from the home page.' },
    search: {
      provider: 'local',
      options: {
        _render: renderForSearch,
        miniSearch: {
          searchOptions: {
            // With the default tolerance for typos, "lag" also finds "log" and "lab".
            fuzzy: 0.1,
            // As a prefix, the "a" of "empty a topic" would rank the longest tables first.
            prefix: (term) => term.length > 1,
            // Ranks API members below the guides. VitePress sends this function to the browser as
            // text, so it cannot use other names from this file.
            boostDocument: (id) => (String(id).includes('/api/') ? 0.3 : 1),
          },
        },
      },
    },
  },
}

/**
 * @param {string} text
 * @param {import('vitepress').MarkdownEnv} env
 * @param {Pick<import('vitepress').MarkdownRenderer, 'render'>} md
 */
function renderForSearch(text, env, md) {
  if (env.relativePath.startsWith('source/')) return ''
  const html = md.render(text, { ...env, isForSearch: true })
  if (!env.relativePath.startsWith('api/')) return html
  // Without this, "Parameters" and "Returns" of every method would be separate results.
  return html.replaceAll(/<h[4-6].*?<\/h\d>|<h2 id="(parameters|returns|example)".*?<\/h2>/g, '')
}
