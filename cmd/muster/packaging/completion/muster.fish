# Completion of muster for fish. Without a candidate, fish offers files.
function __muster_candidates
    set -l before (commandline -opc)
    set -l typed (commandline -ct)
    muster candidates -- $before[2..] "$typed" 2>/dev/null
end
complete -c muster -f -n '__muster_candidates | string length -q' -a '(__muster_candidates)'
