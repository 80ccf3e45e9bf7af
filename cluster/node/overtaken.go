package node

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/node/internal/rpc"
	"github.com/musterdb/muster/cluster/protocol/consistency"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// A command is overtaken if one of its contacts was merged or erased after the writer had read its horizon. The shard refuses all of it,
// and the coordinator takes these steps:
//
//  1. Read which contacts of this and the following commands have departed, and the shard's new horizon.
//  2. Take out the rows of erased contacts. Have the resolver write those of merged contacts to their targets.
//  3. Send the rest again, under the same producers and the new horizon.
//
// Invariants:
//
//   - A row is redirected only after the log has refused its command. Before that, an earlier attempt may have stored it, and the merge
//     may have moved it.
//   - The redirected rows are durable before their command takes effect. So a sender that repeats the command loses none. They have
//     producers of their own, so it doubles none either.
//   - No command takes effect before an earlier one of its request, so the rows of all other contacts keep their order.

// Redirect writes the rows of an id that was merged away to its target, or says that they stay. It may change them unless they stay.
type Redirect func(ctx context.Context, id string, rows *change.Change, as Batch) (_ Written, stay bool, _ error)

// resolution says when the rows for a base were given to their contacts.
type resolution struct {
	schema   *schema.Schema
	horizon  Horizon
	redirect Redirect
}

type resolutionKey struct{}

// WithHorizon returns a context whose writes to a base have rows that were resolved after a horizon was read. Without redirect, the rows
// of merged contacts stay as they are.
func WithHorizon(ctx context.Context, sch *schema.Schema, h Horizon, redirect Redirect) context.Context {
	return context.WithValue(ctx, resolutionKey{}, &resolution{sch, h, redirect})
}

// headerOf returns the header for a group's part of a write.
func headerOf(ctx context.Context, n *Node, group groupID, sch *schema.Schema, ch *change.Change, batch Batch) change.Header {
	if ch == nil {
		return change.Header{}
	}
	header := change.Header{Leaves: batch.Leaves, Writer: n.writerForShards(ctx)}
	header.NotesAddresses = slices.ContainsFunc(ch.Parts, writesTexts) && n.NotesAddresses(sch)
	if slices.ContainsFunc(ch.Parts, erases) {
		header.Leaves = change.Erased
	}
	if r, ok := ctx.Value(resolutionKey{}).(*resolution); ok && r.schema.Base == sch.Base && header.Leaves == 0 {
		header.Horizon = r.horizon[group]
	}
	return header
}

func erases(part change.Part) bool {
	deletion, ok := part.(*change.Delete)
	return ok && deletion.Tombstone == change.LastingTombstone
}

// errOvertaken is the refusal of an overtaken command. It travels between nodes, and is known by its reason.
var errOvertaken = diag.New(diag.Conflict, diag.Span{}, "%v", storage.ErrOvertaken).Because("OVERTAKEN")

func (a *writeAnswer) isOvertaken() bool {
	return a.Refusal != nil && a.Refusal.Reason == errOvertaken.Reason
}

func encodedChange(cmd *replica.Proposal) []byte { return cmd.Payload[fsm.ChangeOffset(cmd.Kind):] }

// hasErasedRows says whether an erasure has overtaken a request. The leader refuses it at once, or its log would have the person again.
func (g *dataGroup) hasErasedRows(req *writeRequest) (found bool) {
	shard := g.sm.Shard(req.Rows.Base)
	for i := 0; shard != nil && !found && i < len(req.Commands); i++ {
		encoded := encodedChange(&req.Commands[i])
		header, _ := change.CutHeader(encoded)
		if header.Horizon == 0 || header.Horizon >= shard.Horizon() {
			continue
		}
		_ = shard.Read(func(view *storage.View) error { // applying the command reports whatever fails here
			if view.MarksSince(header.Horizon, nil, change.Erased) == 0 {
				return nil
			}
			ch, err := change.Decode(encoded)
			found = err == nil && view.HasMarked(ch, change.Erased)
			return err
		})
	}
	return found
}

// overtakenWrite is a request that is being resolved again.
type overtakenWrite struct {
	*groupWrite // has the commands that have not taken effect
	resolution
	n        *Node
	outcomes []outcome // of all commands
	applied  int       // commands
}

// resolveAgain finishes a write that is overtaken. Each round needs another merge or erasure of one of its contacts.
func resolveAgain(ctx context.Context, n *Node, w *groupWrite) {
	all := w.Request.Commands
	o := &overtakenWrite{groupWrite: w, resolution: *ctx.Value(resolutionKey{}).(*resolution), n: n, outcomes: make([]outcome, len(all))}
	for w.answer.isOvertaken() {
		byLog := len(w.answer.Outcomes) > 0
		if byLog { // the last outcome is that of the refused command
			o.advance(len(w.answer.Outcomes) - 1)
		}
		w.answer = writeAnswer{}
		if err := o.resolve(ctx, byLog); err != nil {
			w.err = diag.New(diag.Unavailable, diag.Span{}, "%v, and only some rows may be stored: %v", storage.ErrOvertaken, err).
				WithHint(rpc.SendAgainHint).Because(diag.OutcomeUnknown)
			break
		}
		w.sendToLeader(ctx, n)
	}
	o.advance(len(w.answer.Outcomes))
	w.Request.Commands = all
	w.answer.Outcomes = o.outcomes
}

// advance takes the outcomes of the first commands.
func (o *overtakenWrite) advance(commands int) {
	for _, got := range o.answer.Outcomes[:commands] {
		if got.Repeated {
			o.outcomes[o.applied] = got
		} else {
			o.outcomes[o.applied].Result.Add(&got.Result)
		}
		o.applied++
	}
	o.Request.Commands = o.Request.Commands[commands:]
}

// resolve rewrites the commands. Unless the log has refused the first, it only takes out the rows of erased contacts.
func (o *overtakenWrite) resolve(ctx context.Context, byLog bool) error {
	commands := slices.Clone(o.Request.Commands)
	changes := make([]*change.Change, len(commands))
	q := marksRequest{Since: o.horizon, Among: change.Erased}
	if byLog && o.redirect != nil {
		q.Among = change.Departed
	}
	for i := range commands {
		ch, err := change.Decode(encodedChange(&commands[i]))
		if err != nil {
			return err
		}
		changes[i] = ch
		for k, part := range ch.Parts {
			if o.followsContact(ch.Parts[k:]) {
				q.IDs = change.ContactIDs(part).AppendTo(q.IDs)
			}
		}
	}
	found, err := readMarks(ctx, o.n, []groupID{o.Group}, o.schema, q, consistency.Demand{})
	if err != nil {
		return err
	}
	if byLog {
		o.horizon[o.Group] = found.Horizon[o.Group]
	}
	for i, ch := range changes {
		cmd := &commands[i]
		if err := o.takeOutDeparted(ctx, ch, found.Marks, cmd.Producer, &o.outcomes[o.applied+i].Result); err != nil {
			return err
		}
		ch.Header.Horizon = o.horizon[o.Group]
		cmd.Payload = change.Encode(slices.Clone(cmd.Payload[:fsm.ChangeOffset(cmd.Kind)]), ch)
	}
	o.Request.Commands = commands
	return nil
}

// takeOutDeparted takes the rows of marked ids out of a change, and adds what has become of them to done.
func (o *overtakenWrite) takeOutDeparted(ctx context.Context, ch *change.Change, marks map[string]change.Mark, from command.Producer, done *change.Result) error {
	departed := o.rowsByContact(ch, marks)
	for _, id := range slices.Sorted(maps.Keys(departed)) {
		if marks[id]&change.Erased != 0 {
			CountErased(done, departed[id])
			continue
		}
		written, stay, err := o.redirect(internalRead(ctx, consistency.Demand{}), id, departed[id], o.batchOf(from, id))
		done.Add(&written.Result)
		if err != nil {
			return err
		}
		if stay {
			delete(departed, id)
		}
	}
	var kept []change.Part
	for i, part := range ch.Parts {
		if o.followsContact(ch.Parts[i:]) {
			var rows []uint32
			for row, id := range change.Contacts(part) {
				if departed[string(id)] == nil {
					rows = append(rows, uint32(row))
				}
			}
			if rows == nil {
				continue
			}
			part = change.Pick(part, rows) // also drops the ids of a dictionary that no row has
		}
		kept = append(kept, part)
	}
	ch.Parts = kept
	return nil
}

// followsContact says whether the first of some parts goes where its contacts went. A removal of events with IDs does so only as half
// of a correction: the merge may have dropped the event in favour of the target's own.
func (o *overtakenWrite) followsContact(parts []change.Part) bool {
	removal, removes := parts[0].(*change.DeleteEvents)
	if !removes {
		return change.AddsData(parts[0])
	}
	typ, known := o.schema.EventByID(removal.Event)
	return known && !typ.HasID || len(parts) > 1 && removal.IsReplacedBy(parts[1])
}

// rowsByContact returns copies of the rows that each marked id has in a change.
func (o *overtakenWrite) rowsByContact(ch *change.Change, marks map[string]change.Mark) map[string]*change.Change {
	byContact := map[string]*change.Change{}
	for i, part := range ch.Parts {
		if !o.followsContact(ch.Parts[i:]) {
			continue
		}
		rows := map[string][]uint32{}
		for row, id := range change.Contacts(part) {
			if marks[string(id)] != 0 {
				rows[string(id)] = append(rows[string(id)], uint32(row))
			}
		}
		for id := range rows {
			if byContact[id] == nil {
				byContact[id] = &change.Change{}
			}
			byContact[id].Parts = append(byContact[id].Parts, change.Pick(part, rows[id]))
		}
	}
	return byContact
}

// CountErased counts the rows of a change that is left out because its contact is gone.
func CountErased(done *change.Result, rows *change.Change) {
	for _, part := range rows.Parts {
		switch n := uint64(change.PartRowCount(part)); {
		case change.NeedsExisting(part):
			done.Missing += n
		case change.AddsData(part):
			done.Erased += n
		}
	}
}

// batchOf returns the batch for the rows that a command has of a merged id. Only a client's command can come again.
func (o *overtakenWrite) batchOf(from command.Producer, id string) Batch {
	if from.IsZero() || o.session != nil && from.ID == o.session.id {
		return Batch{Whole: true}
	}
	return redirectedBatch(from, id)
}

// redirectedBatch returns the batch under which the rows that a command has of a merged id go to the target.
func redirectedBatch(from command.Producer, id string) Batch {
	name := fmt.Sprintf("redirect/%x/%d/%s", from.ID, from.Seq, id)
	return Batch{Producer: xxh3.HashString128(name).Bytes(), Purpose: command.ForMerge, Whole: true}
}
