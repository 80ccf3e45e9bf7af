package load

import (
	"strings"
	"testing"
)

func TestLoadThatDeletesNamesItsEmptyFiles(t *testing.T) {
	t.Parallel()
	s := newShop(t)
	const header = "id,contact,time\n"
	s.file("c/de.csv", header+"a,a,2026-01-05\n")
	s.file("c/fr.csv", header+"b,b,2026-01-06\n")
	const contacts = "COPY contacts FROM '@/c/' (id = id) WITH (strict"
	const events = "COPY visit FROM '@/c/' (contact = contact, time = time) WITH (timezone = 'UTC'"
	s.says(events + ")")
	empty := "3 files without rows: " + strings.Join([]string{s.file("c/es.csv", header), s.file("c/fr.csv", ""), s.file("c/it.csv.gz", "")}, ", ") + ";"

	report, err := s.copy(t.Context(), contacts+")")
	if err != nil || strings.Contains(report.String(), "without rows") {
		t.Errorf("a load that deletes nothing says: %v, %v", report, err)
	}
	s.says(events+", replace_since = '2026-01-01', dry_run)", empty)
	s.says(events+", replace_since = '2026-01-01', strict)", empty, "1 stored event removed")
	s.says(contacts+", delete_missing = 0)", "error:", empty)
	s.says(contacts+", delete_missing = 1)", empty, "1 contact deleted")
}
