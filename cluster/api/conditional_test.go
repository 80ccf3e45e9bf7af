package api

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/storage/schema"
)

// Each UPDATE reads its rows, is overtaken by other statements, and only then writes.
func TestUpdateCreatesNothingAndLosesNoIncrement(t *testing.T) {
	t.Parallel()
	const columns = "(n INT, d DECIMAL(2), f FLOAT, tags SET)"
	for table, c := range map[string]struct{ create, keys, values, remove string }{
		"card":    {"CREATE OBJECT card " + columns, "contact, id", "k, k AS id", "DELETE CONTACT '2' NOW\nDELETE OBJECT card '3' FOR '3'"},
		"product": {"CREATE LOOKUP product " + columns + " KEY sku", "sku", "k", "DELETE FROM product WHERE sku != '1'"},
	} {
		s := openService(t)
		manyContacts(t, s, 1)
		mustDo(t, s, c.create)
		mustDo(t, s, fmt.Sprintf("INSERT INTO %s (%s, d, f) SELECT %s, 1.25, 0.5 FROM (SELECT i::text AS k FROM generate_series(1, 3) g(i)) x", table, c.keys, c.values))
		update := "UPDATE " + table + " SET n = coalesce(n, 0) + 1, d = d - 0.5, f = f - 2, tags = array_append(tags, '%s') WHERE TRUE"
		stmt, dialect, _ := parse.StatementIn(fmt.Sprintf(update, "slow"), ast.PostgreSQL)
		sch, _ := s.node.Schema("shop")
		x := &execution{Session: s, status: &runningStatement{}, tree: &parsed{stmt: stmt, dialect: dialect}}
		x.planning, x.planMemory, _ = x.reserveForPlan(t.Context(), "shop", update, parsedTokenBytes)
		t.Cleanup(x.planMemory.close)
		slow, err := x.boundKeyedChange(stmt, sch, x.bindOptions(sch))
		if err != nil {
			t.Fatal(err)
		}
		found, err := x.findRows(t.Context(), rowSearch{target: slow.target, query: slow.find, sets: slow.sets, isWanted: func(rowKey, []schema.Value) bool { return true }})
		defer found.close()
		var rows []keyedRow
		if err == nil {
			err = found.eachPage(maxKeyedRows, func(all []keyedRow, _ []rowKey) error { rows = all; return nil })
		}
		if err != nil {
			t.Fatal(err)
		}
		converse(t, s, c.remove)
		if _, err := s.Query(t.Context(), Request{Base: "shop", Text: fmt.Sprintf(update, "quick"), Dialect: dialect}, noAnswer{}); err != nil {
			t.Fatal(err)
		}
		taken := keyedRow{key: rowKey{"1", "1"}}
		done, err := x.writeRows(t.Context(), slow.target, rowWrites{updated: rows, created: []keyedRow{taken}})
		if err != nil || done.Missing != 2 || done.Skipped != 1 {
			t.Errorf("%s: the write gives %+v, %v", table, done, err)
		}
		converse(t, s, "SELECT n, d, f, tags HAS ALL ('quick', 'slow') FROM "+table+" => 2 | 0.25 | -3.5 | true\nCOUNT id = '2' => 0")

		mustDo(t, s, "UPDATE "+table+" SET n = 9223372036854775807 WHERE TRUE")
		if _, err := x.writeRows(t.Context(), slow.target, rowWrites{updated: rows}); err == nil || !strings.Contains(err.Error(), "does not fit") {
			t.Errorf("%s: a sum that is too large gives %v", table, err)
		}
	}
}

func TestEveryFormOfAnIncrementCounts(t *testing.T) {
	t.Parallel()
	const set = "UPDATE contacts SET a = coalesce(a, 0) + 1, b = step + b, c = c + step - 0.5, f = coalesce(f, 0) - step, none = none + step WHERE TRUE"
	s := openService(t)
	manyContacts(t, s, 1)
	converse(t, s, "CREATE ATTRIBUTE a INT\nCREATE ATTRIBUTE f FLOAT\nCREATE ATTRIBUTE none INT\nUPSERT CONTACT 'c0' SET step = 2, b = 0, c = 0.25")
	var writers sync.WaitGroup
	for _, dialect := range []ast.Dialect{ast.Muster, ast.PostgreSQL} {
		for _, text := range []string{set, set + " RETURNING id", strings.Replace(set, "WHERE", "FROM (SELECT 1 AS one) j WHERE", 1)} {
			writers.Go(func() {
				for range 20 {
					if _, err := s.Query(t.Context(), Request{Base: "shop", Text: text, Dialect: dialect}, columnsSink{new(*arrow.Schema)}); err != nil {
						t.Errorf("%s: %v", text, err)
						return
					}
				}
			})
		}
	}
	writers.Wait()
	converse(t, s, `SELECT a, b, c, f, none IS NULL FROM contacts => 120 | 240 | 180.25 | -240 | true
UPSERT CONTACT 'c0' SET b = -9000000000000000000, step = 9000000000000000000
UPDATE contacts SET b = b + step + step, a = a + none WHERE TRUE
SELECT b = step, a IS NULL FROM contacts => true | true`)
}

func TestConcurrentTransferCountsOnce(t *testing.T) {
	t.Parallel()
	s := openService(t)
	const reset = "UPSERT CONTACT 'a' SET n = 10, k = 10, done = FALSE"
	converse(t, s, reset+"\nCREATE ATTRIBUTE due AS k * 1")
	for clauses, want := range map[string]string{
		"n = n + k, k = 0 WHERE k > 0":                   "20",
		"k = 0, n = due + n WHERE TRUE":                  "20",
		"n = n + c.k + 0, k = 0 WHERE TRUE RETURNING id": "20",
		"n = n + k, done = TRUE WHERE NOT done":          "20",
		"n = n - least(n, 10) WHERE TRUE":                "0",
		"n = n - k WHERE n >= k":                         "0",
	} {
		t.Run(clauses, func(t *testing.T) {
			for range 5 {
				converse(t, s, reset)
				var writers sync.WaitGroup
				for range 4 {
					writers.Go(func() {
						if _, err := s.Query(t.Context(), Request{Base: "shop", Text: "UPDATE contacts c SET " + clauses}, columnsSink{new(*arrow.Schema)}); err != nil {
							t.Error(err)
						}
					})
				}
				writers.Wait()
				converse(t, s, "SELECT n FROM contacts => "+want)
			}
		})
	}
}

func TestGuardedIncrementCountsOnce(t *testing.T) {
	t.Parallel()
	s := openService(t)
	converse(t, s, `UPSERT CONTACT 'a' SET k = 1
UPSERT OBJECT card '1' FOR 'a' (n = 0, k = 10, done = FALSE)
CREATE LOOKUP product (n INT, k INT, done BOOL) KEY sku
INSERT INTO product (sku, k) VALUES ('1', 10)`)
	for _, table := range []string{"card", "product"} {
		for _, sum := range []string{"n + k", "n + 10", "k + coalesce(n, 0)"} {
			mustDo(t, s, "UPDATE "+table+" SET n = 0, done = FALSE WHERE TRUE")
			text := "UPDATE " + table + " SET n = " + sum + ", done = TRUE WHERE NOT done"
			var writers sync.WaitGroup
			for range 4 {
				writers.Go(func() {
					if _, err := s.Query(t.Context(), Request{Base: "shop", Text: text}, noAnswer{}); err != nil {
						t.Error(err)
					}
				})
			}
			writers.Wait()
			converse(t, s, "SELECT n FROM "+table+" => 10")
		}
	}
}

// slowBody calls a function before it gives its first byte.
type slowBody struct {
	rows   *strings.Reader
	before func()
}

func (b slowBody) Read(p []byte) (int, error) {
	b.before()
	return b.rows.Read(p)
}

func TestABatchFollowsWhatHappensWhileItIsRead(t *testing.T) {
	t.Parallel()
	for name, req := range map[string]intake.Request{"plain": {}, "keyed": {BatchKey: "k"}, "COPY": {Bulk: true, Copy: &intake.Copy{}}} {
		s := openService(t)
		manyContacts(t, s, 3)
		req.Base, req.Target, req.Event = "shop", "scan", true
		req.Options.Format = tabular.CSV
		req.Body = slowBody{
			strings.NewReader("contact,time\nc0,2020-01-01\nc1,2020-01-02\nc2,2020-01-03\n"),
			sync.OnceFunc(func() { converse(t, s, "MERGE CONTACT 'c0' INTO 'c1'\nDELETE CONTACT 'c2' NOW") }),
		}
		if res, err := s.Ingest(t.Context(), req); err != nil || res.Events != 2 || res.Erased != 1 {
			t.Errorf("%s: the batch gives %+v, %v", name, res, err)
		}
		converse(t, s, "SELECT id, count(scan) FROM contacts => c1 | 2")
	}
}
