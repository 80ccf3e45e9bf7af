package backups

import (
	"encoding/json"
	"testing"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/storage/schema"
)

func TestConsentsInALedgerKeepTheirMeaning(t *testing.T) {
	all := []catalog.Protection{{Definition: &schema.Segment{Text: "least(a, TRUE)"}}}
	older, _ := json.Marshal(all)
	read, err := decodeProtections(older, encodeProtections(all))
	if err != nil {
		t.Fatal(err)
	}
	if old, today := read[0].Definition.Text, read[1].Definition.Text; old != "CASE WHEN a IS NOT NULL THEN least(a, TRUE) END" || today != "least(a, TRUE)" {
		t.Errorf("the older entry has %s, and today's %s", old, today)
	}
}
