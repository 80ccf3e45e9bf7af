package answer

import (
	"context"
	"errors"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/engine/exec/aggregate"
	"github.com/musterdb/muster/engine/reserve"
	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/query/plan"
)

// Groups are the merged groups of a plan, as its window functions see them.
type Groups struct {
	Query   *plan.Query
	Table   *aggregate.Table
	Slots   []int32         // those that satisfy HAVING; in the order of their terms if the query SortsGroupsFirst
	Overall []*scalar.Value // see GroupMerger.Know
	Budget  int64
	Account reserve.Account // may be nil
}

// Windows makes the answer of a plan with window functions of its groups. Package operator, which lies above this one, has it.
type Windows func(ctx context.Context, groups Groups, emit func(arrow.Record) error) error

// SetWindows lets the merger answer a plan with window functions.
func (m *GroupMerger) SetWindows(windows Windows) { m.windows = windows }

// prepareWindows sets answer.
func (m *GroupMerger) prepareWindows(ctx context.Context, env scalar.Env) error {
	if m.windows == nil {
		return errors.New("the merger of groups has no operator for window functions")
	}
	f, err := newFinisher(ctx, m.query, m.table, env, m.budget, m.account)
	if err != nil {
		return err
	}
	slots, err := f.sortedSlots()
	if err != nil {
		return err
	}
	groups := Groups{Query: m.query, Table: m.table, Slots: slots, Overall: m.known, Budget: m.budget, Account: m.account}
	return m.windows(ctx, groups, func(rec arrow.Record) error {
		rec.Retain()
		m.answer = append(m.answer, rec)
		f.held += recordBytes(rec)
		return f.hold(0)
	})
}
