package httpd

import (
	"net/http"
	"testing"
)

func TestDifferencesFromPostgreSQLAreWarnedOf(t *testing.T) {
	s := openObserved(t, false)
	s.run("CREATE BASE shop WITH (spread = 1)")
	s.send("POST /v1/bases/shop/contacts", "id,email,age\nc1,test_1,31\n", http.StatusOK)
	const query, count = "POST /v1/query?base=shop", `COUNT email NOT LIKE 'test\_%' AND age / 10 > 3`
	wantAll(t, s.send(query, count, http.StatusOK), "a backslash in the pattern", "keeps its decimals", "PostgreSQL differs")
	s.send(query+"&dialect=muster", count, http.StatusOK)
	s.send(query+"&dialect=postgresql", count, http.StatusOK)
	s.send(query+"&dialect=mysql", count, http.StatusBadRequest)
	wantAll(t, s.send(query, "SELECT Email FROM contacts", http.StatusNotFound), "dialect=postgresql")
}
