package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"strings"
	"testing"
)

// TestFillRefusesUnreadRows: a segment or list is not made, nor a good one replaced, by a file of which a row cannot be
// read: whoever stands in it would be missing and nobody told.
func TestFillRefusesUnreadRows(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "UPSERT CONTACT 'c1' SET a = 1; UPSERT CONTACT 'c2' SET a = 1; UPSERT CONTACT 'c3' SET a = 1")
	s.run(exitOK, fmt.Sprintf("CREATE STATIC SEGMENT optout FROM '%s'; CREATE LIST optout FROM '%[1]s'", s.file("ok.csv", "id\nc1\nc2\n")))
	for _, c := range []struct{ name, text, want string }{
		{"cut.ndjson", "{\"id\": \"c1\"}\n{\"id\": \"c3\"", "row 2 of"},
		{"codepage.csv", "name;id\nAnna;c1\nM\xfcller;m\xfcller\n", "line 3 of"},
		{"comma.csv", "id,name\nc1,Anna\nc2,Ben,x\n", "the row has 3 fields, the header has 2"},
		{"blank.csv", "id,name\n,Anna\n,Ben\n", "none of the 2 rows"},
	} {
		for _, what := range []string{"STATIC SEGMENT", "LIST"} {
			out := s.run(exitFailed, fmt.Sprintf("CREATE OR REPLACE %s optout FROM '%s'", what, s.file(c.name, c.text)))
			mustSay(t, out, c.want, "nothing was made or replaced")
		}
	}
	// Whoever wants it leaves such rows out, and is told how many.
	said := s.run(exitOK, fmt.Sprintf("CREATE STATIC SEGMENT some FROM '%s' ON ERROR SKIP REJECTS TO '%s'; CREATE LIST some FROM '%[1]s' ON ERROR SKIP",
		filepath.Join(s.dir, "comma.csv"), filepath.Join(s.dir, "rejects.csv")))
	mustSay(t, said, "segment some created with 1 member; 1 row could not be read", "list some created with 1 value; 1 row could not be read")
	mustSay(t, s.read("rejects.csv"), "3,,\"the row has 3 fields")
	s.is("COUNT IN SEGMENT optout", "2")
	s.is("COUNT id IN LIST optout", "2")
}

// TestFillSegmentByAttribute: lists of people are lists of addresses, and of ids in columns of any name or none.
func TestFillSegmentByAttribute(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "UPSERT CONTACT 'a' SET email = 'Ann@example.com'; UPSERT CONTACT 'b' SET email = 'ben@example.com'; UPSERT CONTACT 'c' SET email = 'ben@example.com'")
	mails := s.file("mails.csv", "E-Mail;Name\nann@example.com;Ann\nBEN@example.com ;Ben\nnobody@example.com;?\n")
	mustSay(t, s.run(exitOK, fmt.Sprintf("CREATE STATIC SEGMENT fair FROM '%s' (email = \"E-Mail\")", mails)),
		"segment fair created with 3 members; of 1 row there is no contact (nobody@example.com)")
	mustSay(t, s.run(exitOK, fmt.Sprintf("CREATE STATIC SEGMENT other FROM '%s'", mails)),
		"created with 0 members; of 3 ids there is no contact", `(email = "E-Mail")`)
	mustSay(t, s.run(exitFailed, fmt.Sprintf("CREATE OR REPLACE STATIC SEGMENT fair FROM '%s'", mails)), "the segment fair keeps its 3 members")
	mustSay(t, s.run(exitFailed, fmt.Sprintf("CREATE STATIC SEGMENT x FROM '%s' (email = Mail)", mails)), `did you mean "E-Mail"?`)

	for name, text := range map[string]string{
		"bare.csv": "a\nb\n", "capitals.csv": "name,ID\nAnn,a\nBen,b\n", "wide.csv": "a,Ann\nb,Ben\n", "named.csv": "name,id\nAnn,a\nBen,b\n",
	} {
		s.run(exitOK, fmt.Sprintf("CREATE OR REPLACE STATIC SEGMENT ids FROM '%s'", s.file(name, text)))
		s.is("SELECT id FROM contacts WHERE IN SEGMENT ids ORDER BY id", "a\nb")
	}
	s.run(exitOK, fmt.Sprintf("CREATE LIST people FROM '%s' (value = trim(lower(\"E-Mail\")))", mails))
	s.is("COUNT email IN LIST people", "2")
}

// TestCopyRowTooLarge: two texts as long as a TEXT may be do not fit together into an entry of the log. The row is rejected,
// not the block.
func TestCopyRowTooLarge(t *testing.T) {
	s := newShop(t)
	long := strings.Repeat("x", 1<<20)
	path := s.file("long.csv", "id,note,more\nc1,"+long+","+long+"\nc2,"+long+",\nc3,ok,\n")
	mustSay(t, s.run(exitFailed, fmt.Sprintf("COPY contacts FROM '%s'", path)), "line 2 of", "2097152 bytes", "no row is in")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' ON ERROR SKIP", path)), "2 rows in, 1 rejected")
	s.is("SELECT id, length(note) FROM contacts ORDER BY id", "c2,1048576\nc3,2")
}

// TestCopyBlockRefused: what the server refuses is told with the rows that it is about, also where some lanes have no row.
func TestCopyBlockRefused(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "CREATE ATTRIBUTE a INT")
	target, err := url.Parse(s.url)
	if err != nil {
		t.Fatal(err)
	}
	forward := unmarkedProxy(target)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !r.URL.Query().Has("load") {
			r.Host = target.Host
			forward.ServeHTTP(w, r)
			return
		}
		w.WriteHeader(http.StatusConflict)
		_, _ = io.WriteString(w, `{"error":{"code":"CONFLICT","message":"not today"}}`)
	}))
	t.Cleanup(server.Close)
	s.url = server.URL
	out := s.run(exitFailed, fmt.Sprintf("COPY contacts FROM '%s'", s.file("two.csv", "id,a\nc1,1\n")))
	mustSay(t, out, "the server refused the rows 1 to 1 of the file", "not today")
	if strings.Contains(out, "run the statement once more") {
		t.Errorf("it advises what would be refused again:\n%s", out)
	}
}
