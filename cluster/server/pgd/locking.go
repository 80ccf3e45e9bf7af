package pgd

import (
	"strings"

	"github.com/musterdb/muster/cluster/server/pgd/internal/pglex"
)

// ORMs end a SELECT with FOR UPDATE before they save its rows, as in Django's update_or_create. Nothing can be locked, so the clause is
// accepted only from a client that has declared that it needs no lock.

var errNoLocks = unsupported("FOR UPDATE and FOR SHARE are refused, because Muster has no locks; do without, or declare %s", ignoreLocksSetting).
	WithHint("SET n = n + 1 and INSERT … ON CONFLICT need no lock. Or, if other connections may change the rows meanwhile, %s", declaring(ignoreLocksSetting))

// withoutLockingClause returns a query without the FOR UPDATE or FOR SHARE that ends it.
func withoutLockingClause(text string) (string, error) {
	const maxClauseBytes = 1024
	tail := strings.ToLower(text[max(0, len(text)-maxClauseBytes):])
	if !strings.Contains(tail, "update") && !strings.Contains(tail, "share") {
		return text, nil
	}
	for s := pglex.New(text); s.Token.Kind != pglex.End; s.Next() {
		clause := s
		if !takeLockingClause(&clause) {
			continue
		}
		// Workers share a queue by these, and would all take the same rows.
		if clause.Take("nowait") || clause.Take("skip", "locked") {
			return "", unsupported("NOWAIT and SKIP LOCKED are not supported, because Muster has no locks").
				WithHint("claim a piece of work by inserting one event with an ID, ON CONFLICT DO NOTHING")
		}
		if clause.Token.Kind == pglex.End || clause.Token.Is(";") {
			return text[:s.Token.At.Start], nil
		}
	}
	return text, nil
}

func takeLockingClause(s *pglex.Scanner) bool {
	found := s.Take("for") && (s.Take("update") || s.Take("no", "key", "update") || s.Take("share") || s.Take("key", "share"))
	for more := found && s.Take("of"); more && s.Token.IsName(); more = s.Take(",") {
		s.Next()
	}
	return found
}
