package node

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/engine"
	"github.com/musterdb/muster/storage/schema"
)

// Reads of the dictionaries of text columns, for warnings and for estimating the number of groups.

type fewValuesRequest struct {
	Attr schema.AttrID
	Most int64
}

var fewValuesInspection = inspection[fewValuesRequest, bool]{"few values", func(_ context.Context, in inspected, q fewValuesRequest) (bool, error) {
	few := true
	err := in.eachShard(func(s *engine.Shard) {
		few = few && s.FewValues(q.Attr, q.Most/int64(in.schema.Options.Spread), q.Most)
	})
	return few, err
}}

// FewValues says whether an attribute has at most about a number of different values, so that its groups are few.
// Each shard has texts of its own.
func (n *Node) FewValues(ctx context.Context, sch *schema.Schema, attr schema.AttrID, limit int64) (bool, error) {
	answers, err := fewValuesInspection.read(ctx, n, groupsOfBase(sch), sch, fewValuesRequest{attr, limit})
	return !slices.Contains(answers, false), err
}

// TextsQuestion selects the dictionaries of a property of an event, or of an attribute where Event is 0.
type TextsQuestion struct {
	Event  schema.EventID
	Attr   schema.AttrID
	Prop   schema.PropID
	Text   string // that is looked up
	Sample int    // how many texts of each dictionary are listed
}

// Texts is what one shard's dictionary answers.
type Texts struct {
	Has    bool
	Whole  bool // the column has no texts outside of the dictionary
	Len    int
	Sample []string // each cut at sampledBytes
}

const sampledBytes = 128

var textsInspection = inspection[TextsQuestion, []Texts]{"texts", func(_ context.Context, in inspected, q TextsQuestion) (all []Texts, err error) {
	err = in.eachTexts(q, func(t Texts) bool {
		for i := range t.Sample {
			t.Sample[i] = strings.Clone(t.Sample[i])
		}
		all = append(all, t)
		return true
	})
	return all, err
}}

func (in inspected) eachTexts(q TextsQuestion, f func(Texts) bool) error {
	more := true
	return in.eachShard(func(s *engine.Shard) {
		if !more {
			return
		}
		_ = s.WithTexts(q.Event, q.Attr, q.Prop, func(t engine.Texts) { // eachShard reports a closed shard
			out := Texts{t.Has(q.Text), t.Whole(), t.Len(), make([]string, 0, min(q.Sample, t.Len()))}
			t.Each(q.Sample, func(text string) { out.Sample = append(out.Sample, text[:min(len(text), sampledBytes)]) })
			more = f(out)
		})
	})
}

// MayHaveText says whether the replicas of this node have a text, or keep texts outside of their dictionaries. It calls no other node,
// so false proves nothing.
func MayHaveText(n *Node, sch *schema.Schema, q TextsQuestion) (may bool) {
	_ = n.ownFragment(sch).eachTexts(q, func(t Texts) bool { // a closed shard has none
		may = t.Has || !t.Whole
		return !may
	})
	return may
}

// textsWait bounds EachTexts. Dictionaries give only warnings, for which no statement waits out an election.
const textsWait = time.Second

var errNoTimeForWarnings = errors.New("the queue of reads is full")

// EachTexts calls f with the answer of each shard, until it returns false. The texts are valid during the call.
func (n *Node) EachTexts(ctx context.Context, sch *schema.Schema, q TextsQuestion, f func(Texts) bool) error {
	if n.network == nil { // every ORDER BY of a text calls this, so nothing is copied
		return n.ownFragment(sch).eachTexts(q, f)
	}
	// Under an overload, warnings are not worth a call to other nodes.
	place := n.limiters.reads.of(consistency.Of(ctx).Demand().Level).TryEnter(sch.Base)
	if place == nil {
		return errNoTimeForWarnings
	}
	defer place.Leave()
	ctx, cancel := context.WithTimeout(ctx, textsWait)
	defer cancel()
	fragments, err := textsInspection.read(ctx, n, groupsOfBase(sch), sch, q)
	for _, t := range slices.Concat(fragments...) {
		if !f(t) {
			break
		}
	}
	return err
}
