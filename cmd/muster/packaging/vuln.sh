#!/usr/bin/env bash
# Runs govulncheck on the program, and tells "nothing was checked" from its findings. `make vuln` runs it.
set -uo pipefail
: "${GOVULNCHECK:?}" "${VULNDB:?}"
errors=$(mktemp)
trap 'rm -f "$errors"' EXIT

CGO_ENABLED=0 $GOVULNCHECK -db "$VULNDB" ./cmd/muster 2>"$errors"
status=$?
cat "$errors" >&2
if [ $status != 0 ] && grep -qE 'fetching vulnerabilities|creating client' "$errors"; then
  echo "NOT CHECKED: the database $VULNDB cannot be reached or read. Run this where it can, or name a copy: make vuln VULNDB=file:///PATH" >&2
fi
exit $status
