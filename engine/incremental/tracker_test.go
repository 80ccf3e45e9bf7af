package incremental_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/engine/incremental"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/slab"
)

const (
	hour  = int64(3_600_000)
	start = 20_000 * 24 * hour
)

var integer = schema.Type{Kind: schema.KindInt}

// moves notes transitions as "a+1": contact a has entered segment 1.
type moves []string

func (m *moves) Add(c *transition.Contact) {
	for _, move := range c.Moves {
		*m = append(*m, fmt.Sprintf("%s%s%d", c.ID, map[bool]string{true: "+", false: "-"}[move.Entered()], move.Segment()))
	}
}

func rulesOf(t testing.TB, sch *schema.Schema, conditions ...string) *incremental.Rules {
	return incremental.NewRules(sch, segmentsOf(t, sch, conditions...), nil)
}

func segmentsOf(t testing.TB, sch *schema.Schema, conditions ...string) []*incremental.Segment {
	zone, err := calendar.Load("UTC")
	if err != nil {
		t.Fatal(err)
	}
	var segments []*incremental.Segment
	for i, condition := range conditions {
		stmt, err := parse.Statement("COUNT " + condition)
		if err != nil {
			t.Fatal(err)
		}
		s := &incremental.Segment{ID: schema.SegmentID(i + 1), Zone: zone, Refresh: hour, Derivation: incremental.DerivationOfCauses, Bind: func(clock int64) (plan.Expr, error) {
			q, err := bind.Query(stmt, sch, bind.Options{Clock: clock})
			if err != nil {
				return nil, err
			}
			return q.Where, nil
		}}
		if err := s.Check(start); err != nil {
			t.Fatal(err)
		}
		segments = append(segments, s)
	}
	return segments
}

func ids(id string) (s change.Strings) {
	s.AppendString(id)
	return s
}

func setAge(id string, age int64) change.Part {
	return &change.Upsert{IDs: ids(id), Cols: []change.Column{{ID: 16, Type: integer, Ints: []int64{age}}}}
}

func open(id string, at int64) change.Part {
	return &change.Track{Event: 1, IDs: ids(id), Times: []int64{start + at}}
}

// TestTransitions is one story, told by writes and by the clock. The random walks against the oracle are in cluster/live.
func TestTransitions(t *testing.T) {
	sch := schema.New(1, "shop", schema.BaseOptions{Spread: 1})
	sch.Attrs, sch.NextAttr = append(sch.Attrs, schema.Attribute{ID: 16, Name: "age", Type: integer}), 17
	sch.Events, sch.NextEvent = []schema.EventType{{ID: 1, Name: "open"}}, 2
	alloc := slab.New()
	shard := engine.NewShard(alloc)
	defer shard.Close()
	if _, err := shard.Apply(&change.Change{Parts: []change.Part{&change.Schema{To: sch}}}, start); err != nil {
		t.Fatal(err)
	}
	var got moves
	rules := rulesOf(t, sch, "age >= 18", "DID open WITHIN 2h", "age >= 18 AND DID open AT LEAST 2 TIMES WITHIN 2h")
	tracker := incremental.NewTracker(alloc, shard.OwnView(), rules, start, &got)
	defer tracker.Close()
	shard.Observe(tracker)
	for _, step := range []struct {
		what  string
		at    int64 // ms after start
		write change.Part
		want  string
	}{
		{"a contact who fits nothing", 0, setAge("a", 17), ""},
		{"an attribute crosses its bound", 0, setAge("a", 18), "a+1"},
		{"it changes on the same side", 0, setAge("a", 19), ""},
		{"a first event", 0, open("a", 0), "a+2"},
		{"a second event", hour, open("a", hour), "a+3"},
		{"an event that is too old makes a contact and no member", hour, open("b", -3*hour), ""},
		{"the first event is about to leave the window", 2*hour - 1, nil, ""},
		{"it has left", 2*hour + 1, nil, "a-3"},
		{"the second has left", 3*hour + 1, nil, "a-2"},
		{"the clock is set back", 2*hour + 1, nil, "a+2"},
		{"a member is deleted", 2*hour + 1, &change.Delete{IDs: ids("a")}, "a-1 a-2"},
	} {
		got = nil
		tracker.Advance(start + step.at)
		if step.write != nil {
			if _, err := shard.Apply(&change.Change{Parts: []change.Part{step.write}}, start+step.at); err != nil {
				t.Fatal(step.what, err)
			}
		}
		if strings.Join(got, " ") != step.want {
			t.Errorf("%s: %s, want [%s]", step.what, got, step.want)
		}
	}
}
