// The completion scripts. They only pass the command line to `samsa __complete` (see request.ts) and
// hand its lines to the shell, so a saved script also completes the commands of later versions.
// Topic and group names come from a cluster, so they must never reach `eval` or `compgen -W`.

/** Works in bash 3.2, which macOS ships, and which has neither `mapfile` nor `compopt`. */
const BASH = `# bash completion for samsa
_samsa() {
  local program=$1 kind='' line
  type -P -- "$program" >/dev/null || program=samsa
  COMPREPLY=()
  {
    IFS= read -r kind
    while IFS= read -r line; do COMPREPLY+=("$line"); done
  } <<<"$(command "$program" __complete bash "\${COMP_LINE:0:COMP_POINT}" "$2" 2>/dev/null)"
  case $kind in
    files) ;;
    directories) compopt +o default -o dirnames 2>/dev/null ;;
    *) compopt +o default 2>/dev/null ;;
  esac
  return 0
}
complete -o default -F _samsa samsa
`

const ZSH = `#compdef samsa
_samsa() {
  local program=\${(Q)words[1]} line name
  local -a lines described
  whence -p -- "$program" >/dev/null || program=samsa
  lines=("\${(@f)$(command "$program" __complete zsh "\${(@Q)words[2,CURRENT-1]}" \\
    "\${(Q)PREFIX}" 2>/dev/null)}")
  [[ $PREFIX == --*=* ]] && compset -P 1 '*='
  case $lines[1] in
    files) _files ;;
    directories) _files -/ ;;
    names) compadd -- "\${(@)lines[2,-1]}" ;;
    words)
      for line in "\${(@)lines[2,-1]}"; do
        name=\${line%%$'\\t'*}
        [[ $line == *$'\\t'* ]] && name+=":\${line#*$'\\t'}"
        described+=("$name")
      done
      _describe samsa described
      ;;
    *) return 1 ;;
  esac
}
if [[ $funcstack[1] == _samsa ]]; then
  _samsa "$@"
else
  (( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
  compdef _samsa samsa
fi
`

const FISH = `# fish completion for samsa
function __samsa_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l program $words[1]
    command -q -- $program; or set program samsa
    command -q -- $program; or return
    set -l lines (command $program __complete fish $words[2..-1] "$current" 2>/dev/null)
    set -l option (string match -r -- '^--[^=]+=' "$current")
    set -l value (string replace -r -- '^--[^=]+=' '' "$current")
    set -l candidates $lines[2..-1]
    switch "$lines[1]"
        case files
            set candidates (__fish_complete_path "$value")
        case directories
            set candidates (__fish_complete_directories "$value")
    end
    string join \\n -- "$option"$candidates
end
complete -c samsa -e
complete -c samsa -f -a '(__samsa_complete)'
`

export const SCRIPTS: Readonly<Record<string, string>> = { bash: BASH, zsh: ZSH, fish: FISH }
