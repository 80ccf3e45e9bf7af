package scenario_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/testseed"
)

// A large write looks at its new contacts in another way than a small one, so one base gets each write with padding.
func TestPaddingAWriteChangesNoConsent(t *testing.T) {
	testseed.SkipIfQuick(t)
	const (
		steps     = 120
		padding   = 40
		reachable = "SELECT id, REACHABLE BY mail, REACHABLE BY own FROM contacts WHERE email IS NOT NULL ORDER BY id"
	)
	f := newMailing(t)
	f.do("CREATE BASE small; CREATE BASE large")
	answerOf := func(base, statement string) string {
		answer, err := ask(f.s, base, statement)
		if err != nil {
			t.Fatalf("%s: %v", statement, err)
		}
		return answer
	}
	small := func(statement string) string { return answerOf("small", statement) }
	large := func(statement string) string { return answerOf("large", statement) }
	both := func(statement string) {
		small(statement)
		large(statement)
	}
	both("CREATE ATTRIBUTE email TEXT")
	both("CREATE ATTRIBUTE ok BOOL")
	both("CREATE CHANNEL mail ADDRESS email CONSENT (ok)")
	both("CREATE CHANNEL own ADDRESS email CONSENT (ok) WITH (consent_scope = 'contact')")
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	for step := range steps {
		// The ranges move, so that new contacts and addresses keep coming.
		firstID := step/2 + r.IntN(6)
		address := func() string { return fmt.Sprintf("'a%d@example.com'", step/2+r.IntN(6)) }
		switch r.IntN(6) {
		case 0:
			both("UNSUBSCRIBE ADDRESS " + address() + " FROM mail")
		case 1, 2:
			both(fmt.Sprintf("DELETE CONTACT 'c%d'", firstID))
		default:
			var rows []string
			for i := range 1 + r.IntN(3) {
				rows = append(rows, fmt.Sprintf("('c%d', %s, %s)", firstID+i, address(), []string{"TRUE", "TRUE", "FALSE", "NULL"}[r.IntN(4)]))
			}
			small(upsertOfConsents(rows))
			for i := range padding {
				rows = append(rows, fmt.Sprintf("('padding%d_%d', NULL, TRUE)", step, i))
			}
			large(upsertOfConsents(rows))
		}
		if got, want := large(reachable), small(reachable); got != want {
			t.Fatalf("after step %d, large writes give\n%s\nand small ones\n%s", step, got, want)
		}
	}
}

func upsertOfConsents(rows []string) string {
	return "INSERT INTO contacts (id, email, ok) VALUES " + strings.Join(rows, ", ") + " ON CONFLICT (id) DO UPDATE SET email = excluded.email, ok = excluded.ok"
}
