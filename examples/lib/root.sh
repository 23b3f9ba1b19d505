# Finds Samsa's package, from inside it or from a project that has it installed. Expects $name and $library, this folder.
# Sets $root, and sets $is_copy in a project.
package_folder() { # PACKAGE: ignores NODE_PATH, as `import` does
  NODE_PATH= node -p 'const [folder, name] = process.argv.slice(1)
    path.dirname(require("module").createRequire(`${folder}/root.sh`).resolve(`${name}/package.json`))' "$library" "$1" 2>/dev/null
}
stop_incomplete_copy() { # PACKAGE
  echo "$name: the npm package $1 is missing. In a project from 'samsa example copy', run: npm install" >&2
  exit 1
}
command -v node >/dev/null || { echo "$name: Node.js is not on the PATH." >&2; exit 1; }
root=$(package_folder samsa) || stop_incomplete_copy samsa
is_copy=1
[ ! "$library" -ef "$root/examples/lib" ] || is_copy=
