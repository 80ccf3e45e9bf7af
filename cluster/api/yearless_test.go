package api

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/musterdb/muster/cluster/node"
)

// An older node could not bind a stored pattern without a year.
func TestYearlessPatternsWaitForTheUpgrade(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "muster.json"), []byte(`{"product": "muster", "format": 17}`), 0o600); err != nil {
		t.Fatal(err)
	}
	s := newRecordedShop(t, node.Config{Dir: dir, ManualFinalize: true}, "UPSERT CONTACT 'a' SET born = '03/15'",
		"CREATE SEGMENT whole AS month(parse_date(born, 'MM/DD/YYYY')) = 3")
	s.shows(
		"CREATE SEGMENT march AS month(parse_date(born, 'MM/DD')) = 3", "needs version 14",
		"CREATE SOURCE forms WEBHOOK INTO contacts WITH (dates = 'MM/DD')", "needs version 14",
	)
}
