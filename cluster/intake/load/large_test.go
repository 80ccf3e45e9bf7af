package load

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// TestLargeFileIsCompared is large enough for all that small files do not reach: two chunks of contacts, several questions and pages
// of a listing, temporary files, and a contact with hundreds of events at one instant.
func TestLargeFileIsCompared(t *testing.T) {
	if testing.Short() {
		t.Skip("it loads 140,000 rows three times")
	}
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	s := newShop(t, "DROP BASE shop", "CREATE BASE shop WITH (spread = 1)", "CREATE EVENT buy (n INT, note TEXT)")
	start := time.Date(2025, 1, 1, 0, 0, 0, 0, time.UTC)
	row := func(contact string, at time.Time, n int) string {
		return fmt.Sprintf("%s,%s,%d,note of %d in some words\n", contact, at.Format(time.RFC3339), n, n)
	}
	var rows []string
	for i := range 140_000 {
		rows = append(rows, row(fmt.Sprint("c", i%70_000), start.Add(time.Duration(i)*97*time.Second), i%50))
	}
	for i := range 300 {
		rows = append(rows, row("guest", start.Add(time.Hour), i%100))
	}
	load := func(options, want string) {
		t.Helper()
		r.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		s.file("o.csv", "contact,time,n,note\n"+strings.Join(rows, ""))
		s.says(copyBuy+options, want)
	}
	load("", "140,300 rows in")

	// Take 100 rows away, change 10, and add a fourth copy of 5 that the guest has.
	slices.Sort(rows)
	rows = rows[100:]
	for i := range 10 {
		rows[i] = strings.Replace(rows[i], "words", "other words", 1)
	}
	for i := range 5 {
		rows = append(rows, row("guest", start.Add(time.Hour), i))
	}
	load(" WITH (rows = 'repeat')", "5 new, 140,190 already in, 10 differ")
	load(" WITH (replace_since = '2025-01-01')", "0 new, 140,195 already in, 10 replaced, 100 stored events removed")

	stored := strings.SplitAfter(s.ask("SELECT contact, time, n, note FROM buy")+"\n", "\n")
	stored = stored[:len(stored)-1]
	for i := range stored {
		stored[i] = strings.Replace(stored[i], ".000Z", "Z", 1)
	}
	slices.Sort(stored)
	slices.Sort(rows)
	if !slices.Equal(stored, rows) {
		t.Errorf("the base has %d events such as %q, and the file %d such as %q", len(stored), stored[0], len(rows), rows[0])
	}
}
