// Derives the site's home page from the README. The README's reader has a clone of the repository,
// whereas the site's reader installs Samsa in a project.

export const CLONE_ONLY = /<!-- clone-only -->[^]*?<!-- \/clone-only -->/g
const INSTALL = `With Node.js 20.19 or newer, add Samsa to your project. It is not on npm, so
[install it](docs/guides/getting-started.md#install-samsa) from the URL of its Git repository:

\`\`\`sh
npm pack --quiet --allow-git=all git+https://HOST/OWNER/samsa.git
npm install --save-dev ./samsa-0.6.0.tgz
npx samsa start   # start a broker on localhost:9092
\`\`\``

/**
 * Replaces the README's first clone-only passage with the installation, and removes the others.
 * @param {string} readme
 */
export function homePage(readme) {
  let passages = 0
  return readme
    .replaceAll(CLONE_ONLY, () => (passages++ === 0 ? INSTALL : ''))
    .replaceAll('node bin/samsa ', 'npx samsa ')
}
