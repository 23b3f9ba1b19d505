// vitepress/client declares this too, but the linter runs without the site's dependencies.
declare module '*.css'
