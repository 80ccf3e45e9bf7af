package pgd

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
)

func TestPasswordCountsFromTheFirstTokenOn(t *testing.T) {
	s := newServer(t, Config{})
	s.local("ALTER ATTRIBUTE note PERSONAL")
	owner := s.connect()
	owner.script("CREATE USER ann PASSWORD 'correct horse'", "ERROR:22023…requires no login… Z:I")
	first := owner.hear(query("CREATE TOKEN viewer ROLES read ON shop"))
	const notice = "PostgreSQL connections need a token as their password"
	if second := s.local("CREATE TOKEN other"); !strings.Contains(first, notice) || strings.Contains(second, notice) {
		t.Errorf("only the first token must tell of the password:\n%s\n%s", first, second)
	}
	owner.script("COUNT", `… ["2"] SELECT 1 Z:I`)

	token := s.token("reader ROLES read ON shop")
	s.connect(token).script(
		"SELECT note FROM contacts WHERE id = 'a'", `… [""] SELECT 1 Z:I`,
		"DELETE FROM contacts WHERE TRUE", "ERROR:42501… Z:I")
	refuses := func(user, password string) {
		t.Helper()
		s.dial().expect("AuthenticationCleartextPassword FATAL:28… closed", startup("user", user), &pgproto3.PasswordMessage{Password: password})
	}
	refuses("ann", "a wrong one")
	refuses("ann", "")
	refuses("", "")

	// A tool whose token was taken away must not gain by that.
	for _, name := range []string{"viewer", "other", "reader"} {
		s.local("DROP TOKEN " + name)
	}
	refuses("ann", token)
}
