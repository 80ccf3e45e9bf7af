#!/usr/bin/env bash
# The checks of table.py with curl, whose path is the argument.
set -u
curl=("$1" -sS --cacert "$MUSTER_CA")
app=(-H "Authorization: Bearer $MUSTER_TOKEN")

ask() { "${curl[@]}" "$MUSTER_URL/v1/query?base=shop&format=csv" --data "$@"; }
cells() { ask "$@" | tail -n +2 | tr -d '\r' | tr , ' ' | paste -sd ' ' -; }
running() { ask "SHOW QUERIES" "${app[@]}" | grep -c WATCH; }
await() {
  for _ in {1..100}; do [ "$(running)" = "$1" ] && break; sleep 0.05; done
  running
}

echo "connect: $(cells COUNT -u "ann:$PASSWORD")"
echo "list: $(cells "SHOW EVENTS" "${app[@]}")"
echo "query: $(cells "SELECT id, ltv FROM contacts WHERE country = 'PL'" "${app[@]}")"
echo "parameters: $(cells '{"statement": "SELECT id FROM contacts WHERE country IN $1 AND DID purchase WITHIN $2 ORDER BY id LIMIT $3",
  "params": [["PL", "DE", "FR"], "30d", 1]}' -H 'Content-Type: application/json' "${app[@]}")"
"${curl[@]}" -N "${app[@]}" "$MUSTER_URL/v1/query?base=shop" --data "WATCH SEGMENT poles" >/dev/null &
before=$(await 1)
kill $!
echo "cancel: $before $(await 0)"
echo "ingest: $("${curl[@]}" "${app[@]}" "$MUSTER_URL/v1/bases/shop/events/visit" -H 'Content-Type: text/csv' \
  --data-binary $'contact,time,pages\nanna,2026-01-01,3\nben,2026-01-01,4\n' | sed -E 's/.*"events":([0-9]+).*/\1/')"
echo "wrong password: $(ask COUNT -u ann:wrong)"
echo "expired token: $(ask COUNT -H "Authorization: Bearer $EXPIRED_TOKEN")"
