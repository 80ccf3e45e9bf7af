package httpd

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/schema"
)

// TestLongestText brings texts of the longest length in by every way, several close together, and finds them after a
// restart.
func TestLongestText(t *testing.T) {
	dir := t.TempDir()
	d, stop := newFrontend(t, dir)
	d.must("", "CREATE BASE shop WITH (spread = 1)")
	d.must("shop", "CREATE ATTRIBUTE t TEXT")
	d.must("shop", "CREATE EVENT note (t TEXT)")
	long := strings.Repeat("y", schema.MaxTextBytes)
	d.must("shop", "UPSERT CONTACT 'm' SET t = '"+long+"'")
	d.must("shop", "TRACK note FOR 'm' (t = '"+long+"')")
	var rows strings.Builder
	for i := range 200 {
		text := "short"
		if i/4 == 20 {
			text = long
		}
		fmt.Fprintf(&rows, "{\"id\":\"c%d\",\"t\":%q}\n", i, text)
	}
	if res := d.post(contactsPath, ndjsonType, []byte(rows.String())).result(t); res.Created != 200 || res.Rejected != 0 {
		t.Errorf("posted: %d created, %d rejected", res.Created, res.Rejected)
	}
	two := `{"id":"two","t":"` + long + `","u":"` + long + `"}`
	if res := d.post(contactsPath, jsonType, []byte(two)).result(t); res.Rejected != 1 {
		t.Errorf("two long texts in one row: %+v", res)
	}
	stop()
	d, _ = newFrontend(t, dir)
	d.is(fmt.Sprintf("COUNT length(t) = %d", schema.MaxTextBytes), "5")
	d.is(fmt.Sprintf("COUNT DID note[length(t) = %d]", schema.MaxTextBytes), "1")
}
