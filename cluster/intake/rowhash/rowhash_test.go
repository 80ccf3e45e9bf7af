package rowhash

import (
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/tabular"
)

func hashesOf(t *testing.T, format tabular.Format, text string) []uint64 {
	t.Helper()
	r, err := tabular.NewReader(strings.NewReader(text), tabular.Options{Format: format})
	if err != nil {
		t.Fatal(err)
	}
	b, err := r.Next()
	if err != nil {
		t.Fatal(err)
	}
	return Rows(nil, b)
}

// TestSameRow also holds the hash itself, which data folders keep.
func TestSameRow(t *testing.T) {
	const want = 0x38254d99868009ea
	for name, got := range map[string]uint64{
		"alone":                 hashesOf(t, tabular.CSV, "id,n\na,1\n")[0],
		"behind an unread row":  hashesOf(t, tabular.CSV, "n,id,more\n1,2,3,4\n1,a,\n,b,x\n")[1],
		"beside keys of others": hashesOf(t, tabular.NDJSON, `{"x":2}`+"\n"+`{"n":1,"id":"a"}`)[1],
	} {
		if got != want {
			t.Errorf("%s the row has the hash %#x", name, got)
		}
	}
	if rows := hashesOf(t, tabular.CSV, "a,b\n1,2\n2,1\n"); rows[0] == rows[1] {
		t.Error("cells may change their columns")
	}
}
