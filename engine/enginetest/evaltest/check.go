package evaltest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/testseed"
)

// Rand returns a new seed, or that of MUSTER_SEED, and prints it.
func Rand(t testing.TB) *rand.Rand {
	t.Helper()
	seed := testseed.Draw(t)
	return rand.New(rand.NewPCG(seed, 7))
}

// CellsText writes a row so that equal rows have equal texts.
func CellsText(cells []scalar.Value) string {
	var b []byte
	for _, v := range cells {
		if v.Null() {
			b = append(b, "null|"...)
			continue
		}
		b = append(v.Append(b), '|')
	}
	return string(b)
}

// Collector reads all records of an answer as rows of text.
type Collector struct {
	Rows    []string
	records int
}

// Take adds the rows of a record.
func (c *Collector) Take(rec arrow.Record) error {
	c.records++
	if rec.NumRows() > answer.MaxBatchRows {
		return fmt.Errorf("a record has %d rows", rec.NumRows())
	}
	for i := range int(rec.NumRows()) {
		cells := make([]scalar.Value, rec.NumCols())
		for k := range cells {
			cells[k] = answer.CellAt(rec.Column(k), i)
		}
		c.Rows = append(c.Rows, CellsText(cells))
	}
	return nil
}

// WantCode fails the test unless err is a *diag.Error with that code.
func WantCode(t *testing.T, err error, code diag.Code) {
	t.Helper()
	var d *diag.Error
	if !errors.As(err, &d) || d.Code != code {
		t.Fatalf("got %v, want code %s", err, code)
	}
}
