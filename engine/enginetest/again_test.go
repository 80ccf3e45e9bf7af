package enginetest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/storage/schema"
)

// repeating asks, as soon as something was written or the clock was set, all statements of a script that came before
// again, at clocks forward and back: what was kept must be what is found afresh.
type repeating struct {
	*enginetest.Base
	asked []string
	state string // when they were asked last
}

// turns are how far the clock is moved, in ms, before a statement is asked again.
var turns = []int64{0, 1, 25 * 3_600_000, 0}

func (r *repeating) Eval(statement string, clockMS int64) (oracle.Answer, error) {
	state := fmt.Sprint(r.Shards()[0].StateHash(), r.Schema().Version, clockMS)
	if r.state != state {
		r.state = state
		if err := r.compare(r.asked, clockMS); err != nil {
			return oracle.Answer{}, err
		}
	}
	if n := len(r.asked); strings.HasPrefix(statement, "COUNT ") && !slices.Contains(r.asked, statement) {
		r.asked = append(r.asked, statement)
		if n > 0 {
			r.asked = append(r.asked, both(r.asked[max(0, n-2)], statement))
		}
		if err := r.compare(r.asked[n:], clockMS); err != nil {
			return oracle.Answer{}, err
		}
	}
	return r.Base.Eval(statement, clockMS)
}

func (r *repeating) compare(statements []string, clockMS int64) error {
	held, err := r.Pin()
	if err != nil {
		return err
	}
	defer held.Release()
	for _, text := range statements {
		for _, by := range turns {
			if err := compare(r.Base, held, text, clockMS+by); err != nil {
				return err
			}
		}
	}
	return nil
}

// PutRow, DropRow and SetList change what no shard holds.

func (r *repeating) PutRow(lookup, key string, set map[string]schema.Value, nowMS int64) error {
	r.state = ""
	return r.Base.PutRow(lookup, key, set, nowMS)
}

func (r *repeating) DropRow(lookup, key string, nowMS int64) error {
	r.state = ""
	return r.Base.DropRow(lookup, key, nowMS)
}

func (r *repeating) SetList(list string, values []string, add bool, nowMS int64) error {
	r.state = ""
	return r.Base.SetList(list, values, add, nowMS)
}

// both asks for the contacts of two counts at once, so that parts of a condition have leaves of their own.
func both(a, b string) string {
	a, b = strings.TrimPrefix(a, "COUNT "), strings.TrimPrefix(b, "COUNT ")
	return "COUNT (" + a + ") AND NOT (" + b + ")"
}

// TestScriptsAskedAgain runs the scripts, which have all of the language, in that way.
func TestScriptsAskedAgain(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	files, err := filepath.Glob("../testdata/*.seg")
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts (%v)", err)
	}
	var mu sync.Mutex
	var sum cache.Stats
	t.Run("files", func(t *testing.T) {
		for _, file := range files {
			t.Run(filepath.Base(file), func(t *testing.T) {
				t.Parallel()
				s := askAgain(t, file)
				mu.Lock()
				defer mu.Unlock()
				addStats(&sum, s)
			})
		}
	})
	t.Logf("%+v", sum)
	if sum.Kept < 1000 || sum.Updated < 100 {
		t.Error("hardly any leaf was used")
	}
}

func askAgain(t *testing.T, file string) (sum cache.Stats) {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var bases []*enginetest.Base
	res := script.Run(filepath.Base(file), string(text), func() script.System {
		bases = append(bases, enginetest.New(1, 1))
		return &repeating{Base: bases[len(bases)-1]}
	})
	for _, f := range res.Failures {
		if !strings.Contains(f.Why, notYet) {
			t.Error(f)
		}
	}
	for _, b := range bases {
		addStats(&sum, b.Leaves())
		b.Close()
	}
	return sum
}

func addStats(sum *cache.Stats, s cache.Stats) {
	sum.Kept += s.Kept
	sum.Updated += s.Updated
	sum.Made += s.Made
	sum.Evicted += s.Evicted
}

// compare asks a statement of a base, with what it kept, and of a pin of the same state, which keeps nothing.
func compare(b *enginetest.Base, held *enginetest.Snapshot, text string, at int64) error {
	kept, err := b.Eval(text, at)
	fresh, freshErr := held.Eval(text, at)
	if enginetest.CodeOf(err) != enginetest.CodeOf(freshErr) {
		return fmt.Errorf("%s at %d: kept %v, fresh %v", text, at, err, freshErr) //nolint:errorlint // a report; one of the two may be nil
	}
	if a, b := fmt.Sprint(kept), fmt.Sprint(fresh); a != b {
		return fmt.Errorf("%s at %d: kept %.600s, fresh %.600s", text, at, a, b)
	}
	return nil
}
