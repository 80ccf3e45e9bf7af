package api

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

func TestUpdatesThatReadWhatTheySetAreAtomic(t *testing.T) {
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
			{"UPDATE @ SET n = (SELECT n FROM @ ORDER BY id LIMIT 1) + 1 WHERE id = 'a'", "38"},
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

func TestAPreconditionIsNotOfADottedNamesake(t *testing.T) {
	t.Parallel()
	converse(t, openService(t), `CREATE LOOKUP plan (name TEXT, "plan.name" TEXT) KEY k
		INSERT INTO plan (k, name, "plan.name") VALUES ('1', 'a', 'b')
		UPDATE plan SET name = 'z' WHERE name = 'a' => 1 row updated
		INSERT INTO plan (k, name) VALUES ('1', 'y') ON CONFLICT (k) DO UPDATE SET name = excluded.name WHERE "plan.name" = 'b' => 1 row stored`)
}

func TestSixteenClientsUpdateOneRow(t *testing.T) {
	t.Parallel()
	s := openService(t)
	mustDo(t, s, "UPSERT CONTACT 'a' SET n = 0")
	const clients = 16
	each := testseed.Rounds(200)
	var writers sync.WaitGroup
	for range clients {
		writers.Go(func() {
			for range each {
				update := Request{Base: "shop", Text: "UPDATE contacts SET n = greatest(n + 1, 0) WHERE id = 'a'"}
				if _, err := s.Query(t.Context(), update, columnsSink{new(*arrow.Schema)}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	if got := strings.TrimSpace(mustDo(t, s, "SELECT n FROM contacts")); got != strconv.Itoa(clients*each) {
		t.Errorf("n is %s, want %d", got, clients*each)
	}
}

// interloper runs a statement before each of the next writes of a node, as long as it has turns.
type interloper struct {
	node.WriteObserver
	turns atomic.Int32
	run   func()
}

func (o *interloper) BeforeWrite(context.Context, *schema.Schema, []change.Part, bool) (func() error, error) {
	if left := o.turns.Swap(0); left > 0 {
		o.run()
		o.turns.Store(left - 1)
	}
	return nil, nil
}

// A cell that did not equal itself would keep a statement from ever ending, and one that equalled another would lose a write.
func TestPreconditionsOfAllTypes(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	for kind, values := range map[string][]string{
		"INT":        {"-9223372036854775807", "0"},
		"DECIMAL(2)": {"1.50", "15"},
		"FLOAT":      {"0.1", "-0.0"},
		"BOOL":       {"TRUE", "FALSE"},
		"TEXT":       {"'é@example.com'", "''"},
		"KEY":        {"'x'", "'y'"},
		"DATE":       {"'1950-01-01'", "'1970-01-01'"},
		"TIMESTAMP":  {"'2020-01-01 00:00:00.001'", "'2020-01-01'"},
		"SET":        {"set('b', 'a')", "set()"},
	} {
		s := openService(t)
		other := &interloper{}
		node.ObserveWrites(s.node, other)
		converse(t, s, strings.ReplaceAll(`CREATE ATTRIBUTE v %
			CREATE OBJECT card (n INT, v %)
			UPSERT CONTACT 'a' SET n = 0
			UPSERT OBJECT card 'a' FOR 'a' (n = 0)`, "%", kind))
		tables := []string{"contacts", "card"}
		if kind != "KEY" {
			converse(t, s, "CREATE LOOKUP stock (n INT, v "+kind+") KEY id\nINSERT INTO stock (id) VALUES ('a')")
			tables = append(tables, "stock")
		}
		values = append(values, "NULL")
		for _, table := range tables {
			for i, value := range values {
				for _, dialect := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
					for _, form := range []string{"", " FROM (VALUES (1)) j (k)"} {
						mustDo(t, s, "UPDATE "+table+" SET n = 0, v = "+value+" WHERE TRUE")
						other.run = func() { mustDo(t, s, "UPDATE "+table+" SET v = "+values[(i+1)%len(values)]+" WHERE TRUE") }
						other.turns.Store(2)
						text := "UPDATE " + table + " SET n = n + 1" + form + " WHERE v IS NULL OR v IS NOT NULL"
						_, err := s.Query(t.Context(), Request{Base: "shop", Text: text, Dialect: dialect}, columnsSink{new(*arrow.Schema)})
						isRepeated := other.turns.Swap(0) == 0 || table == "stock" // nothing observes the writes of look-ups
						if n := strings.TrimSpace(mustDo(t, s, "SELECT n FROM "+table)); err != nil || n != "1" || !isRepeated {
							t.Fatalf("%s with the %s %s: n is %s, repeated %v, %v", text, kind, value, n, isRepeated, err)
						}
					}
				}
			}
		}
	}
}

func TestAStatementThatKeepsLosingSaysWhatItHasDone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for updated, want := range []string{"1 row, which this statement has not changed", "1 row is updated"} {
			x := &execution{planMemory: &planMemory{}, status: &runningStatement{}}
			x.written.Updated = uint64(updated)
			err := x.afterRows(untilFresh(t.Context(), x, func([]rowKey) ([]rowKey, error) { return []rowKey{{"a"}}, nil }), "updated")
			if e, ok := errors.AsType[*diag.Error](err); !ok || !strings.HasSuffix(e.Msg, want) || e.SaysTryAgain() != (updated == 0) {
				t.Errorf("after %d rows: %v", updated, err)
			}
		}
	})
}

func TestOnlyTheChangedRowsOfManyAreEvaluatedAgain(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, "CREATE ATTRIBUTE i INT\nCREATE ATTRIBUTE v INT\nCREATE ATTRIBUTE word TEXT")
	// All of a shard's rows are read before its first write, so the contacts are those of one shard.
	sch, _ := s.node.Schema("shop")
	var rows []string
	for id := 0; len(rows) < 3000; id++ {
		if change.GroupOf([]byte(strconv.Itoa(id)), sch.Options.Spread) == 0 {
			rows = append(rows, "('"+strconv.Itoa(id)+"', "+strconv.Itoa(len(rows))+")")
		}
	}
	mustDo(t, s, "INSERT INTO contacts (id, i) VALUES "+strings.Join(rows, ", "))
	other := &interloper{}
	node.ObserveWrites(s.node, other)
	for _, changed := range []string{"v = v + 1", "v = NULL", "word = concat(word, '0')", "word = NULL"} {
		mustDo(t, s, "UPDATE contacts SET n = 0, v = i, word = CAST(mod(i, 90) AS TEXT) WHERE TRUE")
		other.run = func() { mustDo(t, s, "UPDATE contacts SET "+changed+" WHERE mod(i, 97) = 96") }
		other.turns.Store(1)
		converse(t, s, `UPDATE contacts SET n = n + 1, seen = concat(v, '/', word) WHERE TRUE => 3000 contacts updated
			COUNT n = 1 AND seen = concat(v, '/', word) => 3000`)
	}
}
