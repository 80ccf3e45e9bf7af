#compdef muster
# Completion of muster for zsh. It works as the file _muster in fpath, and when it is evaluated.
_muster() {
  local -a found
  found=(${(f)"$(muster candidates -- "${(@)words[2,CURRENT]}" 2>/dev/null)"})
  if (( $#found )); then
    compadd -a found
  else
    compset -P '--*='
    _files
  fi
}
if [[ $funcstack[1] == _muster ]]; then
  _muster
else
  compdef _muster muster
fi
