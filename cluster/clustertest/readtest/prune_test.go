package readtest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/cluster/clustertest"
	"github.com/musterdb/muster/storage/testseed"
)

// The index by which shards are left out follows every kind of write, and tells no spellings apart that = does.
func TestContactsByAddressEqualAMap(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	r := rand.New(rand.NewPCG(testseed.Draw(t), 1))
	c := clustertest.Start(t, clustertest.Options{Nodes: 1, Alone: true})
	c.Ask(0, "", "CREATE BASE shop WITH (spread = 4)")
	ask := func(format string, values ...any) string { return c.Ask(0, "shop", fmt.Sprintf(format, values...)) }
	ask("CREATE ATTRIBUTE email TEXT")
	address := func() string {
		return []string{"", " ", "a@x", "A@x", " a@x", "b@x", "ż@x", "Ż@x", "c@x", "d@x", "e@x", "f@x"}[r.IntN(12)]
	}
	model := map[string]string{}
	for step := range 400 {
		id, a, b := fmt.Sprint("c", r.IntN(24)), address(), address()
		switch {
		case step == 200:
			ask("DROP ATTRIBUTE email")
			ask("CREATE ATTRIBUTE email TEXT")
			clear(model)
		case r.IntN(4) == 0:
			ask([]string{"DELETE FROM contacts WHERE id = '%s'", "UPSERT CONTACT '%s' SET email = NULL"}[r.IntN(2)], id)
			delete(model, id)
		default:
			ask("UPSERT CONTACT '%s' SET email = '%s'", id, a)
			model[id] = a
		}
		for where, holds := range map[string]func(string) bool{
			"email = '" + a + "'":                         func(email string) bool { return email == a },
			"'" + b + "' = email AND id <> 'x'":           func(email string) bool { return email == b },
			"email IN ('" + a + "', '" + b + "')":         func(email string) bool { return email == a || email == b },
			"email = '" + a + "' OR email <> '" + b + "'": func(email string) bool { return email == a || email != b },
		} {
			want := slices.DeleteFunc(slices.Sorted(maps.Keys(model)), func(id string) bool { return !holds(model[id]) })
			got := strings.Fields(ask("SELECT id FROM contacts WHERE %s", where))
			slices.Sort(got)
			if count := ask("COUNT %s", where); !slices.Equal(got, want) || count != fmt.Sprint(len(want)) {
				t.Fatalf("step %d, %s: %q and the count %s, want %q", step, where, got, count, want)
			}
		}
	}
	if memory := ask("SHOW STORAGE"); !strings.Contains(memory, "addresses") {
		t.Errorf("no index was built:\n%s", memory)
	}
}
