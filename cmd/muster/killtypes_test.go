package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// TestKillDuringTypeChange kills the server at random moments of a change of type. After each start the base answers as
// before the change or as after it, and the statement, given again, comes to its end. MUSTER_SOAK=1 makes it 60 rounds.
func TestKillDuringTypeChange(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: kills processes")
	}
	rounds := 5
	if os.Getenv("MUSTER_SOAK") != "" {
		rounds = 60
	}
	seed := testseed.Draw(t)
	r := rand.New(rand.NewPCG(seed, 0))
	const contacts = 200_000
	dir := t.TempDir()
	data := filepath.Join(dir, "data")
	p := startProcess(t, data)
	muster(t, exitOK, "query", "--url", p.URL, "-c", "CREATE BASE shop; USE shop; CREATE ATTRIBUTE n INT; CREATE EVENT seen (n INT)")
	s := shopOn(t, dir, p)
	path := s.file("in.csv", contactsCSV(contacts))
	s.run(exitOK, fmt.Sprintf("COPY contacts FROM '%s' (id = id, n = n)", path))
	s.run(exitOK, fmt.Sprintf("COPY seen FROM '%s' (contact = id, time = '2026-01-01', n = n)", path))
	totals := map[string]string{
		"contacts": "SELECT count(*), sum(TRY_CAST(n AS INT)), count(DISTINCT n) FROM contacts WHERE n IS NOT NULL",
		"seen":     "SELECT count(*), sum(TRY_CAST(n AS INT)), count(DISTINCT n) FROM seen WHERE n IS NOT NULL",
	}
	whole := map[string]string{"contacts": s.ask(totals["contacts"]), "seen": s.ask(totals["seen"])}
	took := 300 * time.Millisecond // of a whole change, for the moment of the kill
	were := map[string]int{}
	for round := range rounds {
		typ := []string{"TEXT", "DECIMAL(2)", "INT"}[round%3]
		statement := map[bool]string{true: "ALTER ATTRIBUTE n TYPE " + typ, false: "ALTER EVENT seen n TYPE " + typ}[r.IntN(2) == 0]
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_ = run(context.Background(), []string{"query", "--url", p.URL, "--base", "shop", "-c", statement}, streams{out: io.Discard, err: io.Discard})
		}()
		time.Sleep(time.Duration(r.Int64N(int64(took))))
		p.Kill()
		<-ended
		p = startProcess(t, data)
		s.url = p.URL
		check := func(when string) {
			t.Helper()
			for from, question := range totals {
				if got := s.ask(question); got != whole[from] {
					t.Fatalf("seed %d, round %d, %s, %s: %s has %s, not %s", seed, round, statement, when, from, got, whole[from])
				}
			}
		}
		check("after the kill")
		begin := time.Now()
		said := s.run(exitOK, statement)
		if time.Since(begin) > took/2 {
			took = time.Since(begin)
			were["begun anew"]++
		} else {
			were["done"]++
		}
		mustSay(t, said, "n is "+strings.ReplaceAll(typ, " ", "")+" now")
		check("after the change")
	}
	t.Logf("the killed changes had to be %v; one takes %v", were, took)
	p.Kill()
}
