package api

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

func TestUpdatesThatReadWhatTheySetRunInTurn(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, `UPSERT CONTACT 'a' SET n = 0, k = 10, done = FALSE
		UPSERT OBJECT card 'a' FOR 'a' (n = 0, k = 10, done = FALSE)
		CREATE LOOKUP product (n INT, k INT, done BOOL) KEY id
		INSERT INTO product (id, k) VALUES ('a', 10)`)
	for table, insert := range map[string]string{
		"contacts": "(id) VALUES ('a') ON CONFLICT (id)",
		"product":  "(id) VALUES ('a') ON CONFLICT (id)",
		"card":     "(contact, id) VALUES ('a', 'a') ON CONFLICT (contact, id)",
	} {
		for _, c := range []struct{ text, want string }{
			{"UPDATE @ SET n = n + 10, done = TRUE WHERE id = 'a' AND NOT done", "40"},
			{"UPDATE @ SET n = n + k, done = TRUE WHERE NOT done RETURNING n", "40"},
			{"UPDATE @ SET n = n - 10 WHERE n > 0", "0"},
			{"UPDATE @ SET n = n - k WHERE n >= k", "0"},
			{"UPDATE @ SET n = n - j.x FROM (VALUES (10)) j (x) WHERE n >= j.x", "0"},
			{"UPDATE @ SET n = n * 2 WHERE id IN ('a', 'b')", "7680"},
			{"INSERT INTO @ " + insert + " DO UPDATE SET n = @.n * 2", "7680"},
			{"INSERT INTO @ " + insert + " DO UPDATE SET n = @.n + 10, done = TRUE WHERE NOT @.done", "40"},
		} {
			mustDo(t, s, "UPDATE "+table+" SET n = 30, done = FALSE WHERE TRUE")
			text := strings.ReplaceAll(c.text, "@", table)
			var writers sync.WaitGroup
			for range 8 {
				writers.Go(func() {
					if _, err := s.Query(t.Context(), Request{Base: "shop", Text: text}, columnsSink{new(*arrow.Schema)}); err != nil {
						t.Error(text, err)
					}
				})
			}
			writers.Wait()
			if got := strings.TrimSpace(mustDo(t, s, "SELECT n FROM "+table)); got != c.want {
				t.Errorf("%s: n is %s, want %s", text, got, c.want)
			}
		}
	}
}

func TestWhichUpdatesWait(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, `UPSERT CONTACT '7' SET n = 0, k = 1, m = 0, state = 'new', tags = set('a')
		UPSERT OBJECT card '7' FOR '7' (n = 0)`)
	sch, err := s.node.Schema("shop")
	if err != nil {
		t.Fatal(err)
	}
	params := map[string]schema.Value{"1": {Kind: schema.KindText, S: "8"}, "2": {Kind: schema.KindText, S: "{8,7}"}}
	footprint := func(text string) *write.Footprint {
		tree, err := s.parseCache.parse("UPDATE "+text, ast.PostgreSQL)
		if err != nil {
			t.Fatal(err)
		}
		target, err := write.TargetOf(tree.stmt, sch, bind.Options{Dialect: ast.PostgreSQL})
		if err != nil {
			t.Fatal(err)
		}
		return target.Footprint(tree.stmt.(*ast.Update), params)
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	var queue updateQueue
	running := footprint("contacts SET n = 1, tags = NULL, state = 'old' WHERE id = '7' AND k = 1 AND state = 'new'")
	if _, err := queue.await(cancelled, running); err != nil {
		t.Fatal(err)
	}
	const doubles = "contacts c SET n = n * 2 WHERE "
	for text, want := range map[string]bool{
		doubles + "TRUE":                true,
		doubles + "id = 7":              true,
		doubles + "k = '01'":            true,
		doubles + "id = ANY($2)":        true,
		doubles + "id = '8' OR m = 0":   true,
		doubles + "id NOT IN ('8')":     true,
		doubles + "id IN ('8', state)":  true,
		doubles + "state = 'old'":       true,
		doubles + "m = 0 AND c.id = $1": false,
		doubles + "id = $1::varchar":    false,
		doubles + "k IN (2, 3)":         false,

		"contacts SET m = m * 2 WHERE TRUE":         false,
		"card SET n = n * 2 WHERE TRUE":             false,
		"contacts SET n = k WHERE TRUE":             false,
		"contacts SET n = n + k WHERE TRUE":         false,
		"contacts SET tags = tags + 'b' WHERE TRUE": false,
	} {
		waits := false
		if f := footprint(text); f != nil {
			end, err := queue.await(cancelled, f)
			waits = err != nil
			if !waits {
				end()
			}
		}
		if waits != want || len(queue.turns) != 1 {
			t.Errorf("%s: waits is %v, and %d turns are left", text, waits, len(queue.turns))
		}
	}
}

// callingSink calls a function when an answer begins.
type callingSink struct{ call func() error }

func (s callingSink) Begin(*arrow.Schema) error { return s.call() }
func (s callingSink) Message(string) error      { return s.call() }
func (callingSink) Record(arrow.Record) error   { return nil }

func TestUnreadAnswerKeepsNoUpdateWaiting(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, "UPSERT CONTACT 'a' SET n = 1")
	for _, returning := range []string{"", " RETURNING n"} {
		sink := callingSink{func() error {
			if len(s.updates.turns) > 0 {
				t.Errorf("UPDATE%s answers in its turn", returning)
			}
			return nil
		}}
		if _, err := s.Query(t.Context(), Request{Base: "shop", Text: "UPDATE contacts SET n = n * 2 WHERE TRUE" + returning}, sink); err != nil {
			t.Fatal(err)
		}
	}
}
