package operator

import (
	"cmp"
	"errors"
	"slices"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// IN and EXISTS need each key of their subquery only once. If the keys repeat, the shards group them, and send far fewer rows.

// keyScan reads the piece of such a subquery; see relational.Join.KeyScan. It may hand out a row several times.
type keyScan struct {
	e *execution
	// mustBeFew makes it end with errManyKeys where it would read all rows.
	mustBeFew bool
	areMany   bool // an earlier read has shown that grouping does not help
}

var errManyKeys = errors.New("a subquery has too many different keys")

const (
	maxSampledKeys = 4096
	// maxGroupedKeyBytes bounds the work that is lost if the keys repeat, and are still very many.
	maxGroupedKeyBytes = 8 << 20
)

// keyScanOf has the piece of a join's right side read as keys. It returns nil if the join needs all rows.
func keyScanOf(e *execution, join *relational.Join) *keyScan {
	if e.shard != nil {
		return nil
	}
	piece := join.KeyScan()
	if piece != nil && e.keyScans[piece] == nil {
		e.keyScans[piece] = &keyScan{e: e}
	}
	return e.keyScans[piece]
}

func (s *keyScan) read(q *plan.Query, types []plan.Type, next consumer) error {
	if !s.areMany {
		if isComplete, err := s.readFew(q, types, next); isComplete || err != nil {
			return err
		}
		s.areMany = true
	}
	if s.mustBeFew {
		return errManyKeys
	}
	return s.e.readPiece(q, types, next)
}

// readFew reads the first rows, and then the groups if enough of those were repeats.
func (s *keyScan) readFew(q *plan.Query, types []plan.Type, next consumer) (isComplete bool, _ error) {
	e := s.e
	sample := *q
	sample.Limit = max(1, min(maxSampledKeys, e.Budget>>16))
	keys, rows := e.newKeyCoder(types), 0
	err := e.readPiece(&sample, types, func(b batch) error {
		rows += b.rows
		_, _, err := keys.number(b)
		return cmp.Or(err, next(b))
	})
	different := keys.len
	keys.reset()
	// Integers travel at little cost, so grouping them pays only if most repeat, or if it lets the join run in the shards.
	maxDifferent := rows / 2
	if s.mustBeFew || slices.ContainsFunc(types, func(t plan.Type) bool { return t.Kind == schema.KindText }) {
		maxDifferent = rows * 9 / 10
	}
	if isComplete = int64(rows) < sample.Limit; err != nil || isComplete || different > maxDifferent {
		return isComplete, err
	}

	var above error
	err = e.readPiece(groupedByItems(q, min(e.Budget, maxGroupedKeyBytes)), types, func(b batch) error {
		above = next(b)
		return above
	})
	if refusal, ok := errors.AsType[*diag.Error](err); ok && above == nil && (refusal.Code == diag.Limit || refusal.Reason == diag.Overloaded) {
		return false, nil
	}
	return true, err
}

func groupedByItems(q *plan.Query, budget int64) *plan.Query {
	grouped := *q
	grouped.Grouped = true
	grouped.MaxBytes = budget
	grouped.Items = nil
	for i, item := range q.Items {
		grouped.Group = append(grouped.Group, item.X)
		grouped.Items = append(grouped.Items, plan.Item{Name: item.Name, X: &plan.GroupRef{Index: i, T: item.X.Type()}})
	}
	return &grouped
}

// placer is the relational.KeyRunner of an execution.
type placer struct{ *execution }

// ComputeKeys is part of relational.KeyRunner.
func (p placer) ComputeKeys(join *relational.Join, op *relational.Broadcast, mustBeFew bool) (share float64, ok bool, err error) {
	if mustBeFew && p.mayListKeys(join) {
		return 0, false, nil
	}
	s := keyScanOf(p.execution, join)
	s.mustBeFew = mustBeFew
	share, err = p.ComputeBroadcast(op)
	s.mustBeFew = false
	if !errors.Is(err, errManyKeys) {
		return share, true, err
	}
	for _, part := range p.broadcasts[op.Number] {
		part.free()
	}
	return 0, false, nil
}

// mayListKeys says whether the left side of a join may be so small that a reduction sends its keys to the shards, which costs even less.
func (p placer) mayListKeys(join *relational.Join) bool {
	if p.plan.ReductionLimit(join) == 0 {
		return false
	}
	left, isPiece := join.Left.(*relational.Scan)
	if !isPiece || left.Query.Grouped || len(left.Parameters) > 0 {
		return true
	}
	first := *left.Query
	first.Items = []plan.Item{{X: plan.IntConst(schema.KindBool, 1)}}
	first.Visible = 1
	first.Order = nil
	first.Limit = maxListedKeys + 1
	rows := 0
	_ = p.readPiece(&first, nil, func(b batch) error { // the join meets the error again, if it counts
		rows += b.rows
		return nil
	})
	return rows <= maxListedKeys
}
