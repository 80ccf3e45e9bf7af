package node

import (
	"context"
	"time"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/deadline"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/storage/schema"
)

// A load or a merge takes many commands, and a contact may pass through states in between that were never meant. Triggers must not
// fire for those. So the commands are marked as parts of one operation. Each shard holds the transitions of its parts back, and records
// only the net change when the operation ends. A group ends an operation by itself when its client has gone silent, or
// when the process that coordinates it has ended (operation_id.go).

// operationIdle is after how long without a command an operation counts as given up, as by a client that was killed.
const operationIdle = time.Minute

const endOperationCall groupCall[operationRef, live.Moved] = "end-operation"

type operationRef struct {
	Base schema.BaseID
	ID   uint64
}

type operationKey struct{}

// WithOperation has the writes and the changes of live segments under a context be parts of an operation. One with an ID needs
// EndOperation, unless it Ends with each write.
func WithOperation(ctx context.Context, op live.Operation) context.Context {
	return context.WithValue(ctx, operationKey{}, op)
}

// derivation returns the newest version of the rules for deriving transitions that all nodes of the cluster know.
func (ls *liveSegments) derivation() int {
	if ls.node.cat.ClusterVersion() < catalog.VersionOfSafeDefaults {
		return live.DerivationOfSpellings
	}
	return live.NewestDerivation
}

// HoldsTransitions says whether operations mean anything in a base.
func (n *Node) HoldsTransitions(sch *schema.Schema) bool { return live.Any(sch) }

// operationOf returns the operation of a context, or the zero one if the groups of a base have no use for it.
func (ls *liveSegments) operationOf(ctx context.Context, sch *schema.Schema) live.Operation {
	op, ok := ctx.Value(operationKey{}).(live.Operation)
	if !ok {
		return live.Operation{}
	}
	// A load may have begun before the base's first trigger on events, which must not take the rest of it for news.
	sch = ls.node.newest(sch)
	if !ls.node.HoldsTransitions(sch) {
		return live.Operation{}
	}
	op.History = op.History && sch.HasEventFeeds()
	return op
}

// asOneStep marks the commands of one write to a group as parts of its context's operation. Without one, a write of several commands
// becomes an operation of its own, which its last command ends.
func (ls *liveSegments) asOneStep(op live.Operation, sch *schema.Schema, commands []replica.Proposal, batch Batch) {
	if op.ID == 0 && len(commands) > 1 && ls.node.HoldsTransitions(sch) {
		op.ID = ls.operations.next()
		op.Ends = true
		if batch.Producer != (Batch{}).Producer { // a batch that is sent again must continue the same operation
			op.ID = xxh3.HashSeed(batch.Producer[:], batch.Seq) | 1
		}
	}
	for i := range commands {
		part := op
		part.Ends = op.Ends && i == len(commands)-1
		commands[i] = asPart(part, commands[i])
	}
}

func asPart(op live.Operation, p replica.Proposal) replica.Proposal {
	if op != (live.Operation{}) {
		p.Kind = fsm.KindPart
		p.Payload = fsm.AsPart(op, p.Payload)
	}
	return p
}

// EndOperation records what an operation has held back, in the groups of some contacts or else in all. It returns how many
// transitions the operation has caused; those of a group whose leader failed in between may be missing.
func (n *Node) EndOperation(ctx context.Context, sch *schema.Schema, id uint64, contacts ...string) (live.Moved, error) {
	all := live.Moved{}
	sch = n.newest(sch)
	if !n.HoldsTransitions(sch) {
		return all, nil
	}
	groups := groupsOfContacts(contacts, sch)
	if len(contacts) == 0 {
		groups = groupsOfBase(sch)
		// Ranks follow a load while its contacts are still held. If that fails they do so at their next refresh.
		_, _ = confirmLiveCall.Call(ctx, n.router, refOf(sch))
	}
	moved := make([]live.Moved, len(groups))
	err := forGroups(groups, func(i int, group groupID) (err error) {
		moved[i], err = endOperationCall.Call(ctx, n.router, group, operationRef{sch.Base, id})
		if err != nil {
			return refusal(err)
		}
		return nil
	})
	for _, m := range moved {
		all.Add(m)
	}
	return all, err
}

// endOperationHere writes nothing to a group that the operation has not reached.
func endOperationHere(ctx context.Context, g *dataGroup, ref operationRef) (live.Moved, error) {
	// A new leader may not have applied the operation's commands yet, and would take it for absent.
	if err := g.ReadIndex(ctx); err != nil {
		return nil, err
	}
	s := g.sm.Live(ref.Base)
	if s == nil {
		return nil, nil
	}
	if _, open := s.Pending().Operations[ref.ID]; !open {
		return nil, nil
	}
	res, err := g.Propose(ctx, fsm.LiveProposal(ref.Base, live.End(ref.ID)))
	moved, _ := res.Value.(live.Moved)
	_, err = settle(res, err)
	return moved, err
}

// openOperation is an operation in one shard as of its last command.
type openOperation struct {
	shard *live.Shard
	id    uint64
	stamp int64
}

// followPending sees to the transitions that shards hold back. It asks for a refresh where they wait for one, and ends the operations that
// are abandoned or have had no command for operationIdle. before has since when each has been idle, and the result is the same for the next call. Idle
// time counts only while this node leads, not by stamps, so that a load has time to resume after a restart. Nor does it count while
// the base is frozen or being restored, when no load can go on.
func (u *maintenance) followPending(before map[openOperation]time.Duration) map[openOperation]time.Duration {
	idle := map[openOperation]time.Duration{}
	now := u.n.cfg.Elapsed()
	var unconfirmed []schema.BaseID
	quiet := map[operationRef][]*dataGroup{}
	for _, g := range u.n.locals() {
		if !g.Leads() {
			continue
		}
		g.visitShards(&g.due.pending, deadline.Now, func(base schema.BaseID, s *live.Shard) int64 {
			pending := s.Pending()
			if len(pending.Unconfirmed) > 0 {
				unconfirmed = append(unconfirmed, base)
			}
			for id, stamp := range pending.Operations {
				// The stamp is part of the key, so each new command starts the idle time again.
				open := openOperation{s, id, stamp}
				switch since, known := before[open]; {
				case !known, !catalog.IsActive(u.n.cat.BaseByID(base)):
					idle[open] = now
				case now-since < operationIdle:
					idle[open] = since
					quiet[operationRef{base, id}] = append(quiet[operationRef{base, id}], g)
				default:
					_, _ = g.ProposeAsync(u.ctx, fsm.LiveProposal(base, live.End(id))) // if it fails, the operation is found again
				}
			}
			return dueIf(len(pending.Operations)+len(pending.Unconfirmed) > 0)
		})
	}
	_ = u.wakeLeader(wakeRequest{Refreshes: unconfirmed}) // the next pass asks again
	u.endAbandoned(quiet)
	return idle
}

// endAbandoned ends those of some operations whose coordinator has ended, in the groups where they are open. What fails is found again.
func (u *maintenance) endAbandoned(operations map[operationRef][]*dataGroup) {
	hasEnded := map[processName]bool{}
	for op, groups := range operations {
		coordinator, exists := coordinatorOf(op.ID)
		if _, isAsked := hasEnded[coordinator]; exists && !isAsked {
			hasEnded[coordinator] = u.n.live.hasEnded(u.ctx, coordinator)
		}
		if !exists || !hasEnded[coordinator] || !u.tryPropagate(op.Base) {
			continue
		}
		for _, g := range groups {
			_, _ = g.ProposeAsync(u.ctx, fsm.LiveProposal(op.Base, live.End(op.ID)))
		}
	}
}

// tryPropagate has the groups of a base get the definitions and rows that an operation has left in the catalog, as CloseOperation does.
func (u *maintenance) tryPropagate(base schema.BaseID) bool {
	sch := u.n.cat.BaseByID(base)
	if sch == nil {
		return false
	}
	_, err := syncLiveCall.Call(u.ctx, u.n.router, refOf(sch))
	return err == nil
}
