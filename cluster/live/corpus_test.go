package live_test

import (
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/musterdb/muster/engine/enginetest/oracle"
	"github.com/musterdb/muster/engine/enginetest/oracle/random"
	"github.com/musterdb/muster/engine/enginetest/oracle/script"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// recording is what a script does to one base.
type recording struct {
	script.Oracle
	schema     *schema.Schema
	writes     []random.Op
	conditions []string
	clock      int64 // of the last question
}

// readCorpus returns the bases of the segments that vendors show their customers.
func readCorpus(t *testing.T) (all []*recording) {
	text, err := os.ReadFile("../../engine/testdata/corpus.seg")
	must(t, err)
	result := script.Run("corpus.seg", string(text), func() script.System {
		all = append(all, &recording{})
		return all[len(all)-1]
	})
	if len(result.Failures) > 0 {
		t.Fatal(result.Failures[0])
	}
	return slices.DeleteFunc(all, func(r *recording) bool { return len(r.conditions) == 0 })
}

func (r *recording) record(op random.Op) error {
	r.writes = append(r.writes, op)
	return op.Apply(&r.Oracle)
}

func (r *recording) SetSchema(s *schema.Schema) error {
	r.schema = s.Clone()
	return r.Oracle.SetSchema(s)
}

func (r *recording) Upsert(id string, now int64, set map[schema.AttrID]oracle.Op) error {
	return r.record(random.Op{Kind: random.Upsert, NowMS: now, ID: id, Set: set})
}

func (r *recording) Track(ev oracle.Event, now int64) error {
	return r.record(random.Op{Kind: random.Track, NowMS: now, Event: ev})
}

func (r *recording) PutObject(o oracle.Object, now int64) error {
	return r.record(random.Op{Kind: random.PutObject, NowMS: now, Object: o})
}

func (r *recording) SetMembers(segment string, ids []string, add bool, now int64) error {
	return r.record(random.Op{Kind: random.Members, NowMS: now, ID: segment, IDs: ids, Add: add})
}

func (r *recording) SetList(list string, values []string, add bool, now int64) error {
	return r.record(random.Op{Kind: random.SetList, NowMS: now, ID: list, IDs: values, Add: add})
}

func (r *recording) Eval(statement string, clock int64) (oracle.Answer, error) {
	stmt, _ := parse.Statement(statement)
	if count, ok := stmt.(*ast.Count); ok {
		r.conditions, r.clock = append(r.conditions, print.Expr(count.Where)), clock
	}
	return r.Oracle.Eval(statement, clock)
}

// replay is a generator that repeats runs of a recording's writes for other contacts, moved to the clock of now.
type replay struct {
	*recording
	rng      *rand.Rand
	contacts int
	now      int64
}

func (r *replay) Follow(_ *schema.Schema, now int64) { r.now = now }

func (r *replay) Span() int64 { return pick(r.rng, hour/4, hour, day, day, 7*day, 30*day) }

func (r *replay) Condition() (text string, inSteps bool) {
	return strings.Replace(pick(r.rng, "$", "$", "NOT ($)"), "$", pick(r.rng, r.conditions...), 1), false
}

func (r *replay) Writes() []random.Op {
	id := "c" + strconv.Itoa(r.rng.IntN(r.contacts))
	if r.rng.IntN(5) == 0 {
		return []random.Op{{Kind: random.Delete, NowMS: r.now, ID: id}}
	}
	from, shift := r.rng.IntN(len(r.writes)), r.now-r.clock+pick(r.rng, 0, 0, -1, 1, hour, -day)
	ops := slices.Clone(r.writes[from:min(from+1+r.rng.IntN(6), len(r.writes))])
	for i := range ops {
		op := &ops[i]
		op.NowMS, op.Event.Contact, op.Object.Contact = r.now, id, id
		op.Event.TimeMS += shift
		op.Add = r.rng.IntN(4) > 0
		switch op.Kind {
		case random.Members:
			op.IDs = []string{id}
		case random.Upsert:
			op.ID, op.Set = id, maps.Clone(op.Set)
			for attr, set := range op.Set {
				if set.Value.Kind == schema.KindTimestamp {
					set.Value.I += shift
					op.Set[attr] = set
				}
			}
		}
	}
	return ops
}
