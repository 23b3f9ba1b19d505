// Derives the site's home page from the README. The README's reader has the package or a clone of
// the repository, whereas the site's reader has yet to install Samsa.

const MARKED = /<!-- site: replace -->[^]*?<!-- \/site -->/g
/** A link in the first column of a table. It would add a page for each source file of a part. */
const PART_LINK = /(?<=^\| )\[([^\]]+)\]\([^)]+\)/gm
const INSTALL = `With Node.js 20.19 or newer, add Samsa to your project. It is not on npm, so
[install it](docs/guides/getting-started.md#install-samsa) from the URL of its Git repository:

\`\`\`sh
npm pack --quiet --allow-git=all git+https://HOST/OWNER/samsa.git
npm install --save-dev ./samsa-0.9.0.tgz
npx samsa start   # start a broker on localhost:9092
\`\`\``

/**
 * Replaces the README's first marked passage with the installation, and removes the other.
 * @param {string} readme
 */
export function homePage(readme) {
  let passages = 0
  return readme
    .replaceAll(MARKED, () => (passages++ === 0 ? INSTALL : ''))
    .replaceAll(PART_LINK, '$1')
    .replace('Part and its source', 'Part')
    .replaceAll('node bin/samsa ', 'npx samsa ')
}
