package datadir

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/uuid"
)

func TestDataDir(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	ids := map[string]bool{}
	for range 2 { // made, then found
		var m MarkerFile
		if err := m.Open(dir, false); err != nil {
			t.Fatal(err)
		}
		ids[m.Read().Node] = true
	}
	if id := uuid.NewString(); len(ids) != 1 || ids[id] || len(id) != 36 {
		t.Errorf("the node was called %v, another %s", ids, id)
	}
	for name, c := range map[string]struct{ text, want string }{
		"newer":   {fmt.Sprintf(`{"product":"muster","format":%d}`, NewestFormat()+1), "newer Muster"},
		"another": {`{"product":"mustard","format":1}`, "not a marker of Muster"},
		"torn":    {`{"produ`, "not a marker of Muster"},
		"empty":   {"", "not a marker of Muster"},
	} {
		dir := filepath.Join(t.TempDir(), name)
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, MarkerName), []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadMarker(dir, false); err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), dir) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
