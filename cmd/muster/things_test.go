package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// TestCopyThings loads objects, look-ups and lists of files, and sends them as rows.
func TestCopyThings(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "CREATE OBJECT pet (species TEXT); CREATE LOOKUP store (type TEXT, n INT) KEY store_id")
	pets := s.file("pets.csv", "contact,id,species,born\nc1,p1,cat,2020-01-02\nc1,p2,dog,\nc2,p1,,\n,p9,cat,\nc3,,cat,\n")
	s.run(exitOK, fmt.Sprintf("COPY pet FROM '%s' ON ERROR SKIP", pets))
	s.is("SELECT contact, id, species, born FROM pet ORDER BY 1, 2", "c1,p1,cat,2020-01-02\nc1,p2,dog,\nc2,p1,,")
	mustSay(t, s.run(exitOK, fmt.Sprintf("COPY pet FROM '%s' ON ERROR SKIP", pets)), "0 updated, 3 unchanged")
	s.run(exitOK, fmt.Sprintf("UPSERT OBJECT pet 'p1' FOR 'c1' (species = 'fish'); COPY pet FROM '%s' ON ERROR SKIP AGAIN", pets))
	s.is("SELECT count(*), min(species) FROM pet", "3,cat")

	var many strings.Builder
	many.WriteString("contact,id\n")
	for i := range 1002 {
		fmt.Fprintf(&many, "c7,m%d\n", i)
	}
	if out := s.run(exitOK, fmt.Sprintf("COPY pet FROM '%s'", s.file("many.csv", many.String()))); !strings.Contains(out, "1,000 rows in, 2 rejected") || !strings.Contains(out, "the most that one may have") {
		t.Errorf("%s", out)
	}

	stores := s.file("stores.ndjson", `{"store_id": "s1", "type": "outlet", "n": 1}`+"\n"+`{"store_id": "s2", "type": "mall"}`+"\n"+`{"store_id": "s1", "n": 2}`+"\n"+`{"store_id": "s3", "n": "x"}`)
	if out := s.run(exitOK, fmt.Sprintf("COPY store FROM '%s' WITH (accept = 'repeated_rows') ON ERROR SKIP", stores)); !strings.Contains(out, "2 rows created") || !strings.Contains(out, "1 rejected") {
		t.Errorf("%s", out)
	}
	s.run(exitOK, "CREATE EVENT sale (store_id TEXT); TRACK sale FOR 'c1' (store_id = 's1')")
	s.is("COUNT DID sale[store.n = 2]", "1")

	eu := s.file("eu.csv", "code,value\nx,AT\ny,PL\nz,\n")
	if out := s.run(exitOK, fmt.Sprintf("CREATE LIST eu FROM '%s'", eu)); !strings.Contains(out, "list eu created with 2 values; 1 row without a value") {
		t.Errorf("%s", out)
	}
	s.run(exitOK, "UPSERT CONTACT 'c1' SET country = 'AT'")
	s.is("COUNT country IN LIST eu", "1")
	s.run(exitFailed, fmt.Sprintf("CREATE LIST eu FROM '%s'", eu))
	s.run(exitOK, fmt.Sprintf("CREATE OR REPLACE LIST eu FROM '%s'", s.file("one.csv", "c\nDE\n")))
	s.is("COUNT country IN LIST eu", "0")
	if out := s.run(exitFailed, "CREATE LIST x FROM 'nothing.csv'"); !strings.Contains(out, "there is no file") {
		t.Errorf("%s", out)
	}

	for path, want := range map[string]string{
		"objects/pet":           `"objects":1`,
		"lookups/store":         `"new":[{"name":"contact"`,
		"lists/au":              `"values":1`,
		"lists/eu":              "there is a list eu already",
		"lists/eu?replace=true": `"replaced":true`,
		"objects/cat":           "is no type of objects",
		"events/pet":            "a type of objects, not an event type",
		"events/store":          "a look-up, not an event type",
		"lookups/pet":           "is no look-up",
	} {
		resp, err := http.Post(s.url+"/v1/bases/shop/"+path, "text/csv", strings.NewReader("contact,id,store_id,type\nc9,p,s9,x\n"))
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if !strings.Contains(string(body), want) {
			t.Errorf("%s: %s", path, body)
		}
	}
}

// TestKillDuringThings kills the server at random moments of statements about objects, look-ups and lists. After each
// start a list is whole or not there, what was acknowledged is there, and the statement run again comes to its end
// and counts nothing twice. MUSTER_SOAK=1 makes it 60 rounds.
func TestKillDuringThings(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: kills processes")
	}
	rounds := 3
	if os.Getenv("MUSTER_SOAK") != "" {
		rounds = 60
	}
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	const rows = 40_000
	dir := t.TempDir()
	data := filepath.Join(dir, "data")
	p := startProcess(t, data)
	s := shopOn(t, dir, p)
	muster(t, exitOK, "query", "--url", p.URL, "-c", "CREATE BASE shop; USE shop; CREATE OBJECT pet (n INT); CREATE LOOKUP store (n INT) KEY store_id; CREATE LIST told ('x')")
	must := func(statement string) {
		t.Helper()
		muster(t, exitOK, "query", "--url", p.URL, "--base", "shop", "-c", statement)
	}
	var b strings.Builder
	b.WriteString("k,n\n")
	for i := range rows {
		fmt.Fprintf(&b, "k%d,%d\n", i, i)
	}
	path := s.file("in.csv", b.String())
	killed := []struct{ statement, question, answer string }{
		{fmt.Sprintf("COPY pet FROM '%s' (contact = n, id = k, n = n)", path), "SELECT count(*), sum(n) FROM pet", fmt.Sprintf("%d,%d", rows, rows*(rows-1)/2)},
		{fmt.Sprintf("COPY store FROM '%s' (store_id = k, n = n)", path), "SHOW LOOKUPS", ""},
		{fmt.Sprintf("CREATE OR REPLACE LIST told FROM '%s'", path), "COUNT id = 'told' AND n IN LIST told", "0"},
	}
	for round := range rounds {
		told := fmt.Sprintf("t%d", round)
		must(fmt.Sprintf("UPSERT OBJECT pet '%s' FOR 'told' (n = 0); UPSERT LOOKUP store '%[1]s' (n = 5); CREATE OR REPLACE LIST told ('%[1]s'); UPSERT CONTACT 'told' SET n = 0, t = '%[1]s'", told))
		k := killed[(int(seed%3)+round)%len(killed)]
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_ = run(context.Background(), []string{"query", "--url", p.URL, "--base", "shop", "-c", k.statement}, streams{out: io.Discard, err: io.Discard})
		}()
		time.Sleep(time.Duration(r.IntN(300)) * time.Millisecond)
		p.Kill()
		<-ended
		p = startProcess(t, data)
		s.url = p.URL
		s.is(fmt.Sprintf("COUNT HAS pet[id = '%s']", told), "1")
		must(fmt.Sprintf("DELETE OBJECT pet '%s' FOR 'told'; DELETE LOOKUP store '%[1]s'", told))
		lists := muster(t, exitOK, "query", "--url", p.URL, "--base", "shop", "--format", "csv", "-c", "SHOW LISTS")
		if strings.Contains(lists, "filled") || !strings.Contains(lists, "told,complete,1,") && !strings.Contains(lists, fmt.Sprintf("told,complete,%d,", rows)) {
			t.Fatalf("round %d, %s: a list is left over or not whole\n%s", round, k.statement, lists)
		}
		var again bytes.Buffer
		if code := run(context.Background(), []string{"query", "--url", p.URL, "--base", "shop", "-c", k.statement}, streams{out: &again, err: &again}); code != exitOK && !strings.Contains(again.String(), "loaded before") {
			t.Fatalf("round %d, %s again: %s", round, k.statement, again.String())
		}
		if k.answer != "" {
			s.is(k.question, k.answer)
		} else if out := s.run(exitOK, k.question); !strings.Contains(out, fmt.Sprintf("store,store_id,n INT,%d,", rows)) {
			t.Fatalf("round %d: %s", round, out)
		}
	}
	p.Kill()
}

func TestShellListsEveryTable(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	s.run(exitOK, "CREATE LOOKUP store (n INT) KEY k; UPSERT LOOKUP store 'a'; CREATE LIST store ('a', 'b', 'c'); CREATE LIST told ('a', 'b')")
	out := muster(t, exitOK, "shell", "--url", s.url, "--base", "shop", "-c", `\dt`)
	mustSay(t, strings.Join(strings.Fields(out), " "), "store 1 rows told 2 values")
}
