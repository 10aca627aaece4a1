/**
 * Completion scripts for PowerShell, fish, zsh and bash. They pass the typed text only as arguments, and never expand
 * or evaluate it.
 */

/**
 * This script ignores directives, because PowerShell completes file names automatically when there are no candidates.
 */
export const POWERSHELL_SCRIPT = `# PowerShell completion for tutti
Register-ArgumentCompleter -Native -CommandName tutti -ScriptBlock {
    param($current, $line, $position)
    $words = @($line.CommandElements | Select-Object -Skip 1 |
        Where-Object { $_.Extent.EndOffset -lt $position } | ForEach-Object { $_.Extent.Text })
    # Before 7.3, an empty argument is dropped unless it is quoted.
    $last = if ($current -eq '' -and $PSVersionTable.PSVersion -lt [version]'7.3') { '""' } else { $current }
    & tutti complete -- @words $last 2> $null | Where-Object { $_ -notmatch '^:' } | ForEach-Object {
        $value, $text = $_ -split "\`t", 2
        if (-not $text) { $text = $value }
        [System.Management.Automation.CompletionResult]::new($value, $value, 'ParameterValue', $text)
    }
}
`

export const FISH_SCRIPT = `# fish completion for tutti
function __tutti_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    for line in (command tutti complete -- $words[2..-1] "$current" 2> /dev/null)
        if test "$line" = ":0"
            __fish_complete_path (string replace -r -- '^--[^=]*=' '' "$current")
        else if not string match -q -- ':*' "$line"
            echo -- "$line"
        end
    end
end
complete -c tutti -e
complete -c tutti -f -a '(__tutti_complete)'
`

export const ZSH_SCRIPT = `#compdef tutti
# zsh completion for tutti
_tutti() {
  local value text directive=4
  local -a typed values lines space
  # (Q) only removes the quotes from a word, without expanding it.
  typed=("\${(@Q)words[2,CURRENT-1]}" "\${(Q)PREFIX}")
  while IFS=$'\\t' read -r value text; do
    case $value in
      :*) directive=\${value#:} ;;
      *) values+=("$value"); lines+=("$value\${text:+  -- $text}") ;;
    esac
  done < <(command tutti complete -- "\${typed[@]}" 2> /dev/null)
  if [[ $directive == 0 ]]; then
    compset -P '--*='
    _files
    return
  fi
  [[ $directive == 6 ]] && space=(-S '')
  compadd -l -d lines "\${space[@]}" -a values
}
# When autoloaded from $fpath, complete immediately; when sourced, register the function.
if [[ $funcstack[1] == _tutti ]]; then _tutti "$@"; else compdef _tutti tutti; fi
`

export const BASH_SCRIPT = `# bash completion for tutti
_tutti() {
  local line=\${COMP_LINE:0:COMP_POINT} current word strip value rest
  local -a words
  read -ra words <<< "$line"
  [[ $line == *[[:space:]] ]] && words+=('')
  current=\${words[\${#words[@]}-1]}
  # Bash also splits words at = : and @, so the part before the split is removed from each candidate.
  word=\${COMP_WORDS[COMP_CWORD]}
  if [[ $word == [=:@] ]]; then strip=$current; else strip=\${current%"$word"}; fi
  COMPREPLY=()
  while IFS=$'\\t' read -r value rest; do
    case $value in
      :0) compopt -o default 2> /dev/null ;;
      :6) compopt -o nospace 2> /dev/null ;;
      :*) ;;
      *) COMPREPLY+=("\${value#"$strip"}") ;;
    esac
  done < <(command tutti complete -- "\${words[@]:1}" 2> /dev/null)
}
complete -F _tutti tutti
`
