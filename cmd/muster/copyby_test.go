package main

import (
	"fmt"
	"testing"
)

// TestCopyByCutOff cuts loads off whose rows find their contacts by an attribute. Before they go on the values name
// other contacts, in the second load by its own doing.
func TestCopyByCutOff(t *testing.T) {
	t.Parallel()
	const rows = 9_000
	s := newShop(t)
	path := s.file("in.csv", contactsCSV(rows))
	s.run(exitOK, fmt.Sprintf("CREATE EVENT seen (nth INT); COPY contacts FROM '%s' (id = row_number(), n = row_number(), next = 0)", path))

	load := fmt.Sprintf("COPY seen FROM '%s' (contact BY n = row_number(), time = '2026-01-01', nth = row_number())", path)
	p := newProxy(t, s.url)
	p.together = true
	p.breaks.Store(1) // only the groups of one lane get the first block
	muster(t, exitFailed, "query", "--url", p.URL, "--base", "shop", "-c", load)
	s.run(exitOK, fmt.Sprintf("UPDATE contacts SET n = %d - n WHERE TRUE", rows+1))
	s.run(exitOK, load)
	s.is("SELECT count(*), count(DISTINCT nth) FROM seen", fmt.Sprintf("%d,%[1]d", rows))

	load = fmt.Sprintf("COPY contacts FROM '%s' (id BY n = row_number(), n = -row_number(), next = 1)", path)
	s.cutOff(load, 1)
	s.run(exitOK, load)
	s.is(fmt.Sprintf("SELECT count(*), sum(next) FROM contacts WHERE n = TRY_CAST(id AS INT) - %d", rows+1), fmt.Sprintf("%d,%[1]d", rows))
	s.is("COUNT", fmt.Sprint(rows))
}

func TestCopyByStopsAtAStranger(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "UPSERT CONTACT 'a' SET email = 'a@x', phone = 'b@x'")
	path := s.file("in.csv", "mail,at\nA@x,1767225600\nb@x,1767225601.5\n")
	load := fmt.Sprintf("COPY seen FROM '%s' (contact BY email = mail, time = to_timestamp(at))", path)
	mustSay(t, s.run(exitOK, load+" WITH (dry_run)"), "BY email = mail", `no contact has the email "b@x"`)
	mustSay(t, s.run(exitFailed, load), "line 3", `no contact has the email "b@x"`, "no row is in", "ON ERROR SKIP")
	s.run(exitOK, "UPSERT CONTACT 'b' SET email = 'b@x'")
	s.run(exitOK, load)
	s.is("SELECT contact, time FROM seen ORDER BY 1", "a,2026-01-01T00:00:00Z\nb,2026-01-01T00:00:01.500Z")
	// Another attribute makes it another load.
	s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' (id BY email = mail, n = 1)", path))
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' (id BY phone = mail, n = 1) ON ERROR SKIP", path)), "1 row in, 1 rejected")
	mustSay(t, s.run(exitFailed, fmt.Sprintf("CREATE LIST l FROM '%s' (value = mail) WITH (only_empty)", path)), "rows of contacts")
}
