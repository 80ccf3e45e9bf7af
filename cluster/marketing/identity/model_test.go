package identity_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/storage/testseed"
)

// exported is a row of an export, which goes on naming the id under which its event happened.
type exported struct {
	id     string
	time   int64
	holder string // the contact that has the event now; empty after an erasure
}

// TestOldRowsFindTheirPerson follows each event through random merges and erasures, among ids that are used again and again.
func TestOldRowsFindTheirPerson(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	s := newShop(t, 1)
	ids := strings.Split("abcdef", "")
	var rows []exported
	var history []string
	move := func(from, into string) {
		for i := range rows {
			if rows[i].holder == from {
				rows[i].holder = into
			}
		}
	}
	for range 120 {
		id, other := ids[random.IntN(len(ids))], ids[random.IntN(len(ids))]
		exists := slices.ContainsFunc(rows, func(r exported) bool { return r.holder == id })
		var statement string
		switch choice := random.IntN(12); {
		case choice == 0 && exists:
			statement = fmt.Sprintf("DELETE CONTACT '%s' NOW", id)
			move(id, "")
		case choice < 6 && id != other:
			statement = fmt.Sprintf("MERGE CONTACT '%s' INTO '%s'", id, other)
			move(id, other)
		default:
			row := exported{id, s.now(), id}
			statement = fmt.Sprintf("TRACK e FOR '%s' AT '%s'", id, time.UnixMilli(row.time).UTC().Format(time.RFC3339Nano))
			rows = append(rows, row)
		}
		s.do(statement)
		history = append(history, statement)

		pasts, err := s.registry(0).Pasts(t.Context(), ids)
		s.must(err)
		for _, row := range rows {
			// An erasure leaves nothing but the time of each id, which also keeps out the older rows of the id's earlier holders.
			isCovered := pasts[row.id].Deletion.At >= row.time
			if got := pasts[row.id].ContactOfEvent(row.id, row.time); got != row.holder && !isCovered {
				t.Fatalf("%+v goes to %q by %+v, after\n%s", row, got, pasts[row.id], strings.Join(history, "\n"))
			}
		}
	}
}
