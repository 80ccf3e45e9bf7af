package twin_test

import (
	"flag"
	"fmt"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/engine/enginetest/oracle/twin"
	"github.com/musterdb/muster/storage/testseed"
)

var basesFlag = flag.Int("bases", 8, "how many bases are asked")

// TestOracleAgainstSQLite holds the oracle to a database that others wrote from another text, on what both can say:
// a shared misreading would have to be SQL's own.
func TestOracleAgainstSQLite(t *testing.T) {
	twin.NeedSQLite(t)
	seed := testseed.Draw(t)
	asked, telling := 0, 0
	for i := range uint64(*basesFlag) {
		b := twin.New(seed+i, twin.SQLite, 30)
		o := &script.Oracle{}
		if err := b.Fill(o); err != nil {
			t.Fatal(err)
		}
		db := twin.OpenSQLite(t, b.SQL)
		for range 120 {
			p := b.Statement()
			a, err := o.Eval(p.Muster, twin.Now)
			if err != nil {
				t.Fatalf("seed %d: %s: %v", seed+i, p.Muster, err)
			}
			want, got := twin.AskSQLite(t, db, p.SQL), [][]string{}
			for _, row := range a.Rows {
				var cells []string
				for _, c := range row {
					cells = append(cells, twin.Canon(c))
				}
				got = append(got, cells)
			}
			if fmt.Sprint(want) != fmt.Sprint(got) {
				t.Fatalf("seed %d:\n%s\n%s\nSQLite %v\noracle %v", seed+i, p.Muster, p.SQL, want, got)
			}
			if asked++; len(got) > 1 {
				telling++
			}
		}
		_ = db.Close()
	}
	t.Logf("seeds from %d: %d statements, of which %d have several rows", seed, asked, telling)
}
