package httpd

import (
	"net/http/httptest"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/tabular"
)

// TestPieces: an answer says before it begins whether it can be made in pieces by many workers, as long exports are, and keeps to it.
func TestPieces(t *testing.T) {
	t.Parallel()
	sch := arrow.NewSchema([]arrow.Field{{Name: "n", Type: arrow.PrimitiveTypes.Int64}}, nil)
	for _, f := range formats {
		w := httptest.NewRecorder()
		a := &answer{w: w, format: f, held: &heldWriter{w: w}}
		says := a.Streams()
		if err := a.Begin(sch); err != nil {
			t.Fatal(err)
		}
		if _, does := a.out.(tabular.PieceWriter); says != does {
			t.Errorf("%s: says %v, but its writer: %v", f.name, says, does)
		}
	}
}
