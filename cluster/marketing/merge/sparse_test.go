package merge_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/intake"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/testseed"
)

// TestMergesOfMostlyEmptyAttributes holds random merges, updates and deletes to a map, where few contacts have each attribute.
func TestMergesOfMostlyEmptyAttributes(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Draw(t), 0))
	s := newShop(t, t.TempDir())
	s.ask("CREATE ATTRIBUTE a0 INT; CREATE ATTRIBUTE a1 TEXT; CREATE ATTRIBUTE a2 FLOAT")
	want := map[string][3]string{} // an empty text is null
	rows := "id,a0,a1,a2\n"
	var filled []string
	for i := range 2000 {
		id := fmt.Sprint("c", i)
		var values [3]string
		for k := range values {
			if i%15 == 0 && r.IntN(2) == 0 {
				values[k] = fmt.Sprint(r.IntN(1000))
			}
		}
		if i%15 == 0 {
			filled = append(filled, id)
		}
		want[id] = values
		rows += id + "," + strings.Join(values[:], ",") + "\n"
	}
	load := intake.Request{Base: "shop", Target: "contacts", Body: strings.NewReader(rows), Options: tabular.Options{Format: tabular.CSV}}
	if _, err := s.svc.Local().Ingest(t.Context(), load); err != nil {
		t.Fatal(err)
	}

	r.Shuffle(len(filled), func(i, j int) { filled[i], filled[j] = filled[j], filled[i] })
	for step := range 20 {
		source, target, other := filled[3*step], filled[3*step+1], filled[3*step+2]
		s.ask(fmt.Sprintf("MERGE CONTACT '%s' INTO '%s'", source, target))
		merged := want[target]
		for k := range merged {
			if merged[k] == "" {
				merged[k] = want[source][k]
			}
		}
		want[target] = merged
		delete(want, source)
		if r.IntN(2) == 0 {
			s.ask("DELETE CONTACT '" + other + "'")
			delete(want, other)
		} else {
			s.ask("UPDATE contacts SET a0 = 5, a1 = NULL WHERE id = '" + other + "'")
			want[other] = [3]string{"5", "", want[other][2]}
		}
		if step == 10 {
			s.node.WriteImages(t.Context())
			if err := s.node.Close(context.Background()); err != nil {
				t.Fatal(err)
			}
			s.open()
		}
	}

	var lines []string
	for _, id := range slices.Sorted(maps.Keys(want)) {
		if values := want[id]; values != [3]string{} {
			lines = append(lines, id+"/"+strings.Join(values[:], "/"))
		}
	}
	s.is("SELECT concat(id, '/', a0, '/', a1, '/', a2) FROM contacts WHERE a0 IS NOT NULL OR a1 IS NOT NULL OR a2 IS NOT NULL ORDER BY id", strings.Join(lines, " "))
}
