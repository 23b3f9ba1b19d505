// esbuild collects the styles that modules import into page.css.
declare module '*.css'
