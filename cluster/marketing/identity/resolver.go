package identity

import (
	"cmp"
	"context"
	"slices"
	"strconv"

	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Whoever finds out whose some rows are, and then writes them, does both under a context from this file. If a merge or an erasure comes in
// between, the shard refuses the rows. Those of an erased contact are then left out, and the resolver gives the others to the target.

// Policy says what the attributes of a merged contact do to those of its target.
type Policy uint8

// The policies.
const (
	FillGaps   Policy = iota // as the merge did: for rows that name the old id
	NewestWins               // for messages, and for rows that name the person by an attribute
)

// resolver redirects the rows of one write.
type resolver struct {
	Registry
	policy Policy
}

// ResolvedAt returns the context for writing rows that were resolved after a horizon was read.
func (r Registry) ResolvedAt(ctx context.Context, h node.Horizon, policy Policy) context.Context {
	return node.WithHorizon(ctx, r.base, h, resolver{Registry: r, policy: policy}.redirect)
}

// Resolving returns the context for rows that are resolved from now on.
func (r Registry) Resolving(ctx context.Context, policy Policy) context.Context {
	return r.ResolvedAt(ctx, node.RecentHorizon(ctx, r.node, r.base), policy)
}

// Updating is Resolving for rows that change what a statement reads. They follow no merge, because the statement may read the target too.
func (r Registry) Updating(ctx context.Context) context.Context {
	return node.WithHorizon(ctx, r.base, node.RecentHorizon(ctx, r.node, r.base), nil)
}

// redirect is a node.Redirect.
func (r resolver) redirect(ctx context.Context, id string, rows *change.Change, as node.Batch) (done node.Written, stay bool, err error) {
	// The target may depart too.
	horizon, err := node.ReadHorizon(ctx, r.node, r.base)
	if err != nil {
		return done, false, err
	}
	ctx = r.ResolvedAt(ctx, horizon, r.policy)
	pasts, err := r.Merged(ctx, []string{id})
	if err != nil {
		return done, false, err
	}
	if len(pasts) == 0 { // the target was deleted, or merged back
		exists, err := r.existing(ctx, []string{id})
		if !exists[id] {
			node.CountErased(&done.Result, rows)
		}
		return done, exists[id], err
	}
	// The rows may have columns that are newer than the writer's first schema.
	sch := cmp.Or(r.node.Catalog().BaseByID(r.base.Base), r.base)
	merge := &pasts[id].Merges[0]
	for _, part := range rows.Parts {
		contacts, isContacts := part.(*change.Upsert)
		if isContacts && r.policy == FillGaps {
			if err := node.BeforeFilling(ctx, r.node, sch, contacts); err != nil {
				return done, false, err
			}
		}
		change.Reassign(part, func(int, []byte) []byte { return []byte(merge.Into) })
		if isContacts {
			r.policy.apply(sch, contacts, merge)
		}
	}
	done, err = r.node.Write(ctx, sch, rows, as)
	return done, false, err
}

func (p Policy) apply(sch *schema.Schema, contacts *change.Upsert, merge *Merge) {
	if !change.HasAuthorships(contacts) { // the positions are those of another key
		contacts.Messages.Positions = nil
	}
	switch {
	case p == FillGaps:
		rows := make([]int, contacts.Rows())
		for row := range rows {
			rows[row] = row
		}
		FillOnly(contacts, rows)
	case merge.Overruled != nil: // else it was a login, at which the newer value has won
		KeepMergedValues(sch, contacts, func(int) *Merge { return merge })
	}
}

// FillOnly has some rows set only the attributes that are null, as their merge did. Otherwise the order of two rows would decide which
// of them overwrites the other.
func FillOnly(contacts *change.Upsert, rows []int) {
	for i := range contacts.Cols {
		c := &contacts.Cols[i]
		c.Ops = slices.Clone(c.Ops) // columns may share them
		for _, row := range rows {
			switch {
			case c.Op(row) == change.OpNull, c.ID == uint32(schema.AttrCreatedAt):
				contacts.SetOp(i, row, change.OpSkip)
			case c.Op(row) == change.OpSet:
				contacts.SetOp(i, row, change.OpFill)
			}
		}
	}
}

// OldestWriteTime loses against every other write, so a row with it only fills attributes that its contact never had.
const OldestWriteTime = 1

// NameOfNull returns what stands in Merge.Overruled for an attribute that did not exist, given its change.NullKey.
func NameOfNull(key uint64) string { return "#" + strconv.FormatUint(key, 36) }

// KeepMergedValues keeps redirected rows from undoing what their merge has decided. A redirected value counts only if it is newer than
// those of both contacts. The shard compares it with the target's, and this compares it with the source's.
func KeepMergedValues(sch *schema.Schema, part change.Part, mergeOf func(row int) *Merge) {
	upsert, ok := part.(*change.Upsert)
	if !ok {
		return
	}
	for row, time := range upsert.Messages.Times {
		merge := mergeOf(row)
		if merge == nil {
			continue
		}
		if merge.Overruled == nil { // the source's write times are not known
			upsert.Messages.Times[row] = OldestWriteTime
		}
		for i := range upsert.Cols {
			attr, _ := sch.AttrByID(schema.AttrID(upsert.Cols[i].ID))
			overruled := merge.Overruled[attr.Name]
			for _, key := range upsert.Messages.NullKeysOf(upsert.Cols[i].ID, attr.Name) {
				overruled = max(overruled, merge.Overruled[NameOfNull(key)])
			}
			if time <= overruled {
				upsert.SetOp(i, row, change.OpSkip)
			}
		}
	}
}
