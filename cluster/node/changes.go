package node

import (
	"context"
	"errors"
	"slices"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/changes"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/schema"
)

// The records of changes (cluster/live/changes) come through a subscription. This file reads their rows at the groups' leaders.

const changedRowsCall groupCall[changedRowsRequest, *changes.Answer] = "changed-rows"

type changedRowsRequest struct {
	Base   schema.BaseID
	Number uint64 // that the feed must have reached
	Rows   changes.Request
}

// Change is a line of WATCH CHANGES: some rows of one contact, as they are now.
type Change struct {
	*Transition // of its record
	Table       schema.EventID
	Kind        changes.Kind
	Key         changes.Key
	ID          []byte // of the contact; empty if it was erased
	Timed       bool   // the rows are only those at Time
	Time        int64
	Rows        []byte // objects of JSON, with commas between them
	// Into is the contact that has the rows of a merged one by now, if the caller has found it.
	Into    string
	IntoKey changes.Key
}

// Why the rows of some records must be asked for again.
var (
	ErrNewerSchema    = errors.New("a group has a newer schema")
	ErrTooManyChanges = errors.New("the rows of these changes are too large for one batch")
)

// ReadChanges returns the lines for some records of a subscription to tables, in their order. The lines point into records.
func (n *Node) ReadChanges(ctx context.Context, sch *schema.Schema, tables []changes.Table, records []Transition) ([]Change, error) {
	lines := make([]Change, 0, len(records))
	requests := make([]changedRowsRequest, sch.Options.Spread)
	var groups []groupID
	for i := range records {
		t := &records[i]
		ref := changes.ParseRef(string(t.Event))
		if t.Initial {
			ref.Kind = changes.Stored
		}
		line := Change{Transition: t, Kind: ref.Kind, Key: ref.Key, Timed: ref.Timed, Time: ref.Time}
		switch q := &requests[t.Group]; {
		case ref.Kind == changes.Forgotten:
			continue
		case ref.Kind.EndsContact():
			line.ID = []byte(t.Contact)
		default:
			if q.Rows.Wanted == nil {
				groups = append(groups, groupID(sch.Options.First+t.Group))
				*q = changedRowsRequest{Base: sch.Base, Rows: changes.Request{Version: sch.Version, Clock: n.Clock(sch), Tables: tables}}
				q.Rows.Wanted = make([]changes.Wanted, 0, len(records)/len(requests))
			}
			table := slices.IndexFunc(tables, func(table changes.Table) bool { return table.ID.ChangesID() == t.Segment })
			line.Table = tables[table].ID
			q.Number = t.Number + 1
			if t.Initial {
				q.Number, _ = t.Position.NumberIn(t.Group)
			}
			q.Rows.Wanted = append(q.Rows.Wanted, changes.Wanted{Table: table, Row: t.Row, Timed: ref.Timed, Time: ref.Time})
		}
		lines = append(lines, line)
	}
	answers := make([]*changes.Answer, len(requests))
	err := forGroups(groups, func(_ int, id groupID) (err error) {
		group := int(id) - sch.Options.First
		answers[group], err = changedRowsCall.Call(ctx, n.router, id, requests[group])
		switch {
		case err != nil:
			return readRefusal(err)
		case answers[group].Outdated:
			return ErrNewerSchema
		case answers[group].TooLarge:
			return ErrTooManyChanges
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return fillChanges(lines, answers, &sch.Options.Changes), nil
}

// fillChanges gives lines their rows. It leaves out those whose rows or contact are gone again, since a later record tells of that.
func fillChanges(lines []Change, answers []*changes.Answer, recorded *schema.Changes) []Change {
	taken := make([]int, len(answers))
	kept := lines[:0]
	for _, line := range lines {
		if !line.Kind.EndsContact() {
			line.ID, line.Rows = answers[line.Group].Of(taken[line.Group])
			taken[line.Group]++
			if len(line.ID) == 0 || len(line.Rows) == 0 && line.Kind == changes.Stored {
				continue
			}
			line.Key = changes.KeyOf(recorded, line.ID)
		}
		switch {
		case len(line.Rows) == 0 && line.Kind == changes.Updated:
			line.Kind = changes.Deleted
		case line.Kind.EndsContact() && line.Cause == transition.Write:
			line.Cause = transition.Delete
		}
		kept = append(kept, line)
	}
	return kept
}

func changedRowsHere(ctx context.Context, g *dataGroup, q changedRowsRequest) (*changes.Answer, error) {
	// A new leader may not have applied yet what the former one has given the subscription.
	if l := g.sm.Live(q.Base); l == nil || l.Feed() == nil || l.Feed().Next() < q.Number {
		if err := g.ReadIndex(ctx); err != nil {
			return nil, err
		}
	}
	shard := g.sm.Shard(q.Base)
	if shard == nil {
		return nil, fsm.ErrBaseDropped
	}
	pin, err := shard.Pin()
	if err != nil {
		return nil, err
	}
	defer pin.Release()
	return changes.Read(pin.View(), &q.Rows), nil
}

// noteErased tells the consumers of a shard's changes of an erasure.
func (er *eraser) noteErased(ctx context.Context, g *dataGroup, e erasure) error {
	base := e.Schema.Base
	sch, l := er.node.cat.BaseByID(base), g.sm.Live(base)
	if sch == nil || l == nil || !l.Definitions().Changes().Given() {
		return nil
	}
	own := slices.DeleteFunc(slices.Clone(e.IDs), func(id []byte) bool { return groupOfContact(id, sch) != g.id })
	for ids := range slices.Chunk(own, erasedIDsPerCommand) {
		if _, err := settle(g.Propose(ctx, fsm.LiveProposal(base, live.NoteErased(ids)))); err != nil {
			return err
		}
	}
	return nil
}
