package enginetest_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/engine/exec/cache"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// TestLeavesHold asks the same statements again and again while a base's history is written and the clock moves: with
// what is kept of earlier askings, and afresh.
func TestLeavesHold(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	overHistories(t, 60, storm, func(sum cache.Stats) bool {
		return sum.Kept > 300 && sum.Updated > 50 && sum.Made > 50 && sum.Evicted > 0
	})
}

// overHistories plays random histories, with so many statements each, until leaves were used enough.
func overHistories(t *testing.T, statements int, play func(*scenario) (cache.Stats, error), enough func(cache.Stats) bool) {
	t.Helper()
	var sum cache.Stats
	const mostSeeds = 200
	for seed := range testseed.Each(t, mostSeeds) {
		for _, sc := range []*scenario{newScenario(seed, statements), newWhole(seed, statements)} {
			s, err := play(sc)
			if err != nil {
				t.Fatalf("seed %d: %v\nagain: MUSTER_SEED=%d go test ./engine/enginetest -run '^%s$'", seed, err, seed, t.Name())
			}
			addStats(&sum, s)
		}
		if enough(sum) && !isSoak() {
			break
		}
	}
	t.Logf("%+v", sum)
	if _, isRepeat := testseed.Given(t); !isRepeat && !enough(sum) {
		t.Error("the histories have hardly used the cache")
	}
}

// counts returns the statements that are a COUNT.
func (sc *scenario) counts() []string {
	return slices.DeleteFunc(slices.Clone(sc.statements), func(text string) bool { return !strings.HasPrefix(text, "COUNT ") })
}

func storm(sc *scenario) (cache.Stats, error) {
	r := rand.New(rand.NewPCG(sc.seed, 0x6c656166))
	p := &player{sc: sc, oracle: &script.Oracle{}, base: enginetest.New(sc.spread, sc.batch), tally: new(tally)}
	defer p.base.Close()
	asked := sc.counts()
	calm := 1 + r.IntN(40) // steps between askings
	for range len(asked) / 4 {
		asked = append(asked, both(asked[r.IntN(len(asked))], asked[r.IntN(len(asked))]))
	}
	for i, s := range sc.steps {
		if s.kind == pin {
			continue
		}
		if err := p.step(s); err != nil {
			return cache.Stats{}, fmt.Errorf("step %d (%s): %w", i, describe(s), err)
		}
		if i > 0 && r.IntN(calm) == 0 {
			for range 1 + r.IntN(6) {
				if err := p.again(r, asked[r.IntN(len(asked))], s.stamp); err != nil {
					return cache.Stats{}, fmt.Errorf("after step %d (%s): %w", i, describe(s), err)
				}
			}
		}
	}
	return p.base.Leaves(), nil
}

// strides are how far the clock is moved between askings, in ms.
var strides = []int64{0, 1, 999, 60_000, 3_600_000, 36 * 3_600_000}

// again asks a statement at several clocks, forward and back.
func (p *player) again(r *rand.Rand, text string, clock int64) error {
	held, err := p.base.Pin()
	if err != nil {
		return err
	}
	defer held.Release()
	for range 2 + r.IntN(3) {
		at := clock + strides[r.IntN(len(strides))]
		if err := compare(p.base, held, text, at); err != nil {
			return err
		}
		if r.IntN(20) == 0 {
			kept, err := p.base.Eval(text, at)
			if err := p.tally.judge(p.oracle, text, at, kept, err); err != nil {
				return fmt.Errorf("%s at %d: %w", text, at, err)
			}
		}
	}
	return nil
}

// TestFewAsWhole asks many conditions, each of whole chunks first and then, after a few writes, of the few contacts that
// these touched: whatever a condition is made of, both ways have to say the same.
func TestFewAsWhole(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes several seconds")
	}
	overHistories(t, 250, fewAsWhole, func(sum cache.Stats) bool { return sum.Updated > 1000 })
}

// lastWrites are the steps of a history after which all conditions are asked.
const lastWrites = 24

func fewAsWhole(sc *scenario) (cache.Stats, error) {
	b := enginetest.New(1, 1)
	defer b.Close()
	asked := sc.counts()
	for i, s := range sc.steps {
		if s.kind != write {
			continue
		}
		_ = s.op.Apply(b) // what is refused changes nothing
		if left := len(sc.steps) - i; left > lastWrites || left%4 != 0 {
			continue
		}
		if err := askAll(b, asked, sc.clock); err != nil {
			return cache.Stats{}, fmt.Errorf("after step %d (%s): %w", i, describe(s), err)
		}
	}
	return b.Leaves(), nil
}

// askAll compares the answers to statements with those of a pin, which keeps nothing.
func askAll(b *enginetest.Base, asked []string, clock int64) error {
	held, err := b.Pin()
	if err != nil {
		return err
	}
	defer held.Release()
	for _, text := range asked {
		if err := compare(b, held, text, clock); err != nil {
			return err
		}
	}
	return nil
}

// TestLateEventsMoveOut has an event arrive so late that it leaves the window seconds later, when nothing else has
// happened since.
func TestLateEventsMoveOut(t *testing.T) {
	const text = `base UTC
event e
as of 2026-03-31
track e a '2026-03-30'
eval COUNT DID e WITHIN 30d -> 1
eval COUNT DID e WITHIN 30d -> 1
eval COUNT DID e WITHIN 30d -> 1
eval COUNT DID e WITHIN 30d -> 1
track e b '2026-03-01 00:00:05'
eval COUNT DID e WITHIN 30d -> ids a b
as of 2026-03-31 00:00:04
eval COUNT DID e WITHIN 30d -> ids a b
as of 2026-03-31 00:00:05
eval COUNT DID e WITHIN 30d -> ids a`
	holdKept(t, text)
}

// holdKept runs a script of which some answers must have been kept, until the base is closed.
func holdKept(t *testing.T, text string) {
	t.Helper()
	b := enginetest.New(1, 4096)
	for _, f := range script.Run("kept", text, func() script.System { return b }).Failures {
		t.Error(f)
	}
	if got := b.Leaves(); got.Kept == 0 || got.Bytes == 0 {
		t.Errorf("no leaf was used: %+v", got)
	}
	b.Close()
	if got := b.Leaves(); got.Bytes != 0 {
		t.Errorf("%d bytes are kept of a closed base", got.Bytes)
	}
}

// TestLeavesEndAtTheMillisecond has a value reach the end of a window, for each comparison.
func TestLeavesEndAtTheMillisecond(t *testing.T) {
	for op, want := range map[string][3]string{"<": {"b", "b", "a b"}, "<=": {"b", "a b", "a b"}, ">": {"a", "none", "none"}, ">=": {"a", "a", "none"}} {
		text := `base UTC
attribute at TIMESTAMP
event e
as of 2026-03-01
upsert a at = '2026-02-01'
upsert b at = '2026-01-01'
track e a '2026-02-20'
track e b '2026-02-20'
`
		for i, clock := range []string{"2026-03-02 23:59:59.998", "2026-03-02 23:59:59.999", "2026-03-03", "2026-03-03 00:00:00.001"} {
			who := strings.Replace("ids "+want[max(0, i-1)], "ids none", "none", 1)
			text += "as of " + clock + "\n" + strings.Repeat("eval COUNT DID e AND at "+op+" now() - 30d -> "+who+"\n", 2)
		}
		holdKept(t, text)
	}
}

// TestLastEventsOfTheFuture has an event's time come, which was not the last one before.
func TestLastEventsOfTheFuture(t *testing.T) {
	holdKept(t, `base UTC
event e
as of 2026-03-01 12:00:00.500
track e a '2026-02-20'
track e a '2026-03-01 12:00:05'
eval COUNT LAST e BEFORE '2026-02-25' -> ids a
eval COUNT LAST e BEFORE '2026-02-25' -> ids a
as of 2026-03-01 12:00:05.250
eval COUNT LAST e BEFORE '2026-02-25' -> none`)
}

// TestLeavesOfFewContacts asks a kept part of a condition about the few contacts that another part has left.
func TestLeavesOfFewContacts(t *testing.T) {
	var text strings.Builder
	text.WriteString(`base UTC
attribute tz TEXT
event rare
event e
as of 2026-03-01 09:00
`)
	for i := range 80 {
		fmt.Fprintf(&text, "upsert c%d tz = 'UTC'\n", i)
	}
	text.WriteString(`track e c70 '2026-02-20'
track e c3 '2026-02-20'
track rare c70 '2026-02-20'
track rare c71 '2026-02-20'
eval COUNT DID e WITHIN 30d -> ids c3 c70
eval COUNT DID rare AND DID e WITHIN 30d AND local_hour(tz) = 9 -> ids c70
eval COUNT DID rare AND DID e WITHIN 30d AND local_hour(tz) = 9 -> ids c70
`)
	holdKept(t, text.String())
}

// TestLeavesAreOfAZone gives a base another time zone.
func TestLeavesAreOfAZone(t *testing.T) {
	b := enginetest.New(1, 1)
	defer b.Close()
	const text = `base UTC
attribute at TIMESTAMP
event e
as of 2026-03-01
upsert a at = '2026-02-01 03:30'
track e a '2026-02-20'
eval COUNT DID e AND hour(at) = 3 -> ids a`
	for _, f := range script.Run("zone", text, func() script.System { return b }).Failures {
		t.Error(f)
	}
	s := b.Schema().Clone()
	s.Version++
	s.Options.TimeZone = "Asia/Tokyo"
	if err := b.SetSchema(s); err != nil {
		t.Fatal(err)
	}
	if got, err := b.Eval("COUNT DID e AND hour(at) = 3", 0); err != nil || got.Count != 0 {
		t.Errorf("%d contacts at 3 in Tokyo (%v)", got.Count, err)
	}
}

// TestLeavesOfTwoChunks has contacts in both chunks of a shard enter and leave windows.
func TestLeavesOfTwoChunks(t *testing.T) {
	if testing.Short() {
		t.Skip("SKIPPED: -short: asks bases of several chunks")
	}
	var text strings.Builder
	text.WriteString("base UTC\nattribute at TIMESTAMP\nevent e\nas of 2026-03-01\n")
	for i := range schema.ChunkRows + 500 {
		fmt.Fprintf(&text, "upsert c%d\n", i)
	}
	near, far := "c7", fmt.Sprint("c", schema.ChunkRows+300)
	ask := func(ids ...string) {
		want := strings.Join(append([]string{"ids"}, ids...), " ")
		if len(ids) == 0 {
			want = "none"
		}
		for range 2 {
			fmt.Fprintf(&text, "eval COUNT DID e WITHIN 1d -> %s\neval COUNT at > now() - 1d AND at < now() -> %s\n", want, want)
		}
	}
	happens := func(id, at string) {
		fmt.Fprintf(&text, "track e %s '2026-02-28 %s'\nupsert %s at = '2026-02-28 %s'\n", id, at, id, at)
	}
	ask()
	happens(far, "00:00:05")
	ask(far)
	happens(near, "00:00:07")
	ask(near, far)
	text.WriteString("as of 2026-03-01 00:00:05\n")
	ask(near)
	text.WriteString("as of 2026-03-01 00:00:07\n")
	ask()
	happens(far, "12:00")
	ask(far)
	text.WriteString("delete " + far + "\n")
	ask()
	holdKept(t, text.String())
}
