package node

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/musterdb/muster/cluster/admission/yield"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/internal/drops"
	"github.com/musterdb/muster/cluster/internal/wait"
	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/node/internal/fsm"
	"github.com/musterdb/muster/cluster/replica"
	"github.com/musterdb/muster/cluster/replica/command"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// maxParts is how many commands one batch may become in one group, which bounds how its sequence
// numbers are spaced: batch b uses b·maxParts … b·maxParts + maxParts − 1.
const maxParts = 64

// Batch identifies a batch of a producer, so that sending it again changes nothing. The zero Batch
// takes effect each time.
type Batch struct {
	Producer command.ProducerID
	Seq      uint64
	Content  uint64 // a hash of its rows that Write has remembered, for Claim; 0: none
	Purpose  command.Purpose
	// Whole makes one command of a group's part if that fits, though it takes longer to commit. The group then has all of the part or
	// nothing, so the batch can be sent again under a schema that lets other rows in.
	Whole bool
	// Critical lets the batch pass when the disk is nearly full, because a deletion depends on it.
	Critical bool
	// Leaves is change.Header.Leaves.
	Leaves change.Mark

	notBefore int64 // the earliest stamp of its commands, ms
}

// Write applies a change to a base and returns when it is durable and applied in all groups that it
// touches. A batch is all or nothing in each group, not across groups: after an error some groups may
// hold their part, of which the result says what is known, and sending the same Batch again completes it.
func (n *Node) Write(ctx context.Context, sch *schema.Schema, ch *change.Change, batch Batch) (Written, error) {
	if err := n.checkKnown(ch); err != nil {
		return Written{}, err
	}
	// The shards would refuse the rows too, but would keep the claim of their key. Under another spread, that refuses the retry.
	if sch.Options.Frozen && change.RowCount(ch) > 0 {
		return Written{}, catalog.ErrFrozen
	}
	if err := n.noteFilledHistories(ctx, sch, ch.Parts); err != nil {
		return Written{}, err
	}
	ch, err := n.withFittingIDChecks(ctx, sch, ch)
	if err != nil {
		return Written{}, err
	}
	done, err := observedWrite(ctx, n, sch, ch, func(ctx context.Context) (Written, error) { return writeAllGroups(ctx, n, sch, ch, batch) })
	if err == nil && done.Repeated > 0 {
		err = n.findEarlierIDConflicts(ctx, sch, ch, &done)
	}
	if err == nil {
		err = n.observeIDConflicts(ctx, sch, ch, done.Rejected)
	}
	explainIDConflicts(sch, done.Rejected)
	return done, err
}

// observedWrite is observed for a change whose preconditions may skip rows, which the observer must not take for written.
func observedWrite(ctx context.Context, n *Node, sch *schema.Schema, ch *change.Change, write func(context.Context) (Written, error)) (Written, error) {
	return observed(ctx, n, sch, ch.Parts, false, func(ctx context.Context) (Written, error) {
		done, err := write(ctx)
		for _, part := range ch.Parts {
			if precondition := change.PreconditionOf(part); precondition != nil {
				precondition.Skipped = make(map[string]bool, len(done.Stale))
				for _, row := range done.Stale {
					precondition.Skipped[row.Contact] = true
				}
			}
		}
		return done, err
	})
}

func writeAllGroups(ctx context.Context, n *Node, sch *schema.Schema, ch *change.Change, batch Batch) (Written, error) {
	// The memory goes back before the write waits, so that the next write finds it in the processor's cache.
	mem := splitMemories.Get().(*change.Memory)
	mem.Reset()
	w := newEncodedWrite()
	err := n.encodeParts(ctx, w, groupsOfBase(sch), sch, splitByGroup(mem, sch, ch), batch)
	splitMemories.Put(mem)
	if err != nil {
		return w.leftOut, err
	}
	// During a change of types a write may wait at its shard for long, and must not hold up the others of a round.
	done, err := n.sendEncoded(ctx, w, !sch.Converting())
	return done, n.explainReplaced(ctx, sch, err)
}

// checkKnown refuses a change that a node of the previous release could not apply.
func (n *Node) checkKnown(ch *change.Change) error {
	for _, part := range ch.Parts {
		if u, ok := part.(*change.Upsert); ok && (u.Messages.Nulls.Len() > 0 || u.Messages.Nested != nil || u.Messages.AreVersions) {
			return n.needVersion(catalog.VersionOfSafeDefaults)
		}
	}
	return nil
}

// splitMemories holds the memory in which writes are split.
var splitMemories = sync.Pool{New: func() any { return new(change.Memory) }}

// splitByGroup returns the part of each of a base's groups, with its arrays in mem, which may be nil.
func splitByGroup(mem *change.Memory, sch *schema.Schema, ch *change.Change) []*change.Change {
	spread := sch.Options.Spread
	return change.SplitIn(mem, ch, spread, func(id []byte) int { return change.GroupOf(id, spread) })
}

// Cuts says how Write cuts a change for a Batch that is Whole: for each group whose part is several commands, how many rows of
// each of the change's parts these have. The batch takes effect once only if each repetition has the same cuts, and the same rows in
// them. It is nil if each group gets one command at most.
func Cuts(sch *schema.Schema, ch *change.Change) (cuts map[int][][]int, _ error) {
	if !tooLong([]*change.Change{ch}) {
		return nil, nil
	}
	for group, part := range splitByGroup(nil, sch, ch) {
		if part == nil || !tooLong([]*change.Change{part}) {
			continue
		}
		pieces, err := cut(part)
		if err != nil {
			return nil, err
		}
		if cuts == nil {
			cuts = map[int][][]int{}
		}
		for _, piece := range pieces {
			rows := make([]int, len(piece.Parts))
			for i := range rows {
				rows[i] = change.PartRowCount(piece.Parts[i])
			}
			cuts[group] = append(cuts[group], rows)
		}
	}
	return cuts, nil
}

// Written is what a write did.
type Written struct {
	change.Result
	Repeated uint64 // rows of a Batch that had taken effect before; nothing else counts them
	Refused  uint64 // rows that Rewrite could not change; Rejected then holds a few of them
}

func sum(results []Written) Written {
	var total Written
	for _, r := range results {
		total.Add(&r.Result)
		total.Repeated += r.Repeated
		total.Refused += r.Refused
	}
	return total
}

// writeGroup is Write for a change that is all for one group.
func (n *Node) writeGroup(ctx context.Context, id groupID, sch *schema.Schema, ch *change.Change, batch Batch) (Written, error) {
	return observedWrite(ctx, n, sch, ch, func(ctx context.Context) (Written, error) {
		w := newEncodedWrite()
		if err := n.encodeParts(ctx, w, []groupID{id}, sch, []*change.Change{ch}, batch); err != nil {
			return w.leftOut, err
		}
		return n.sendEncoded(ctx, w, false)
	})
}

// encodeParts gives w the commands for each group's part, which may be nil, as many as its size needs. It may change parts. All
// commands are encoded before any is sent, so that an error here leaves nothing written.
func (n *Node) encodeParts(ctx context.Context, w *encodedWrite, groups []groupID, sch *schema.Schema, parts []*change.Change, batch Batch) error {
	// This node's clock may have dated the events, so the leaders' stamps must not be earlier.
	notBefore := batch.notBefore
	if n.network != nil {
		notBefore = max(notBefore, n.Clock(sch))
	}
	erased, err := n.erasedAmong(ctx, groups, sch, parts)
	if err != nil {
		return err
	}
	op := n.live.operationOf(ctx, sch)
	buf := payloads.Get().(*[]byte)
	defer payloads.Put(buf)
	for i, part := range parts {
		// One group also records the hash of the batch's rows, even if it gets none of them.
		claims := batch.Content != 0 && i == batch.home(len(parts))
		if part == nil && !claims {
			continue
		}
		var pieces []*change.Change
		if part != nil {
			pieces, err = batch.cut(parts[i : i+1 : i+1])
			if err != nil {
				return err
			}
			w.short = w.short || change.RowCount(part) < fsm.BulkRows
		}
		first := len(w.commands)
		header := headerOf(ctx, n, groups[i], sch, part, batch)
		for k := range pieces {
			// Rows are removed after the cut: a retry must be cut into the same commands, whatever has been suppressed meanwhile.
			piece, suppressed, err := n.withoutSuppressed(ctx, sch, pieces[k])
			if err != nil {
				return err
			}
			piece = erased.takeFrom(piece, &w.leftOut)
			w.leftOut.Rejected = append(w.leftOut.Rejected, suppressed...)
			*buf = fsm.EncodeData((*buf)[:0], sch.Base, &change.Change{Parts: piece.Parts, Header: header})
			cmd := n.proposal(sch, piece, w.keep(*buf), batch.part(k))
			cmd.NotBefore = notBefore
			cmd.Critical = cmd.Critical || batch.Critical
			w.addCommand(cmd, change.RowCount(piece))
		}
		n.live.asOneStep(op, sch, w.commands[first:], batch)
		if claims {
			nothing := fsm.EncodeData(nil, sch.Base, &change.Change{})
			w.addCommand(replica.Proposal{Kind: KindData, Payload: nothing, SchemaVersion: sch.Version, Producer: batch.claim()}, 0)
		}
		commands := slices.Clip(w.commands[first:])
		inOrder := header.Horizon != 0 && len(commands) > 1
		w.addPart(groups[i], writeRequest{Base: sch.Base, Rows: refOf(sch), Commands: commands, OneEntry: inOrder})
	}
	return nil
}

// sendEncoded brings each group its commands, and ends w. Beside an error it returns what is known to be done. With gather, a small
// write may wait for others and share entries with them.
func (n *Node) sendEncoded(ctx context.Context, w *encodedWrite, gather bool) (Written, error) {
	// Loads and images give way while a short write is in flight.
	if w.short {
		yield.BeginWrite()
		defer yield.EndWrite()
	}
	if bytes := payloadBytes(w.commands); gather && w.short && bytes <= maxGatheredBytes {
		if err := n.proposeSmall(ctx, w.parts, bytes); err != nil {
			return w.leftOut, err // w is not recycled, for a round still has its parts
		}
	} else {
		n.proposeAll(ctx, w.parts)
	}
	defer w.recycle()
	return w.outcome()
}

// count adds the outcome of a command of so many rows.
func (w *Written) count(o *outcome, rows int) {
	w.Add(&o.Result)
	if o.Repeated {
		w.Repeated += uint64(rows)
	}
}

// cut returns the pieces of a group's part, which is the only element of whole. That is whole itself if one command takes it.
func (b Batch) cut(whole []*change.Change) ([]*change.Change, error) {
	if (b.Whole || costOf(whole[0]) <= commitCost) && !tooLong(whole) {
		return whole, nil
	}
	return cut(whole[0])
}

// part returns the producer of piece i of a batch.
func (b Batch) part(i int) command.Producer {
	if b.Producer == (command.ProducerID{}) {
		return command.Producer{}
	}
	return command.Producer{ID: b.Producer, Epoch: 1, Seq: b.Seq*maxParts + uint64(i) + 1, Purpose: b.Purpose}
}

// schemaRef names a version of a base's schema.
type schemaRef struct {
	Base    schema.BaseID
	Name    string // at that version; it makes the base quicker to find
	Version uint64
}

func refOf(sch *schema.Schema) schemaRef { return schemaRef{sch.Base, sch.Name, sch.Version} }

// schemaSince returns the newest schema of a base that this node has, which is at least the one named. It is for the leader of g.
func (n *Node) schemaSince(ctx context.Context, g *replica.Group, ref schemaRef) (*schema.Schema, error) {
	if sch := n.schemaAtHand(ref); sch != nil {
		return sch, nil
	}
	if err := n.syncCatalogAsLeader(ctx, g); err != nil {
		return nil, err
	}
	if sch := n.cat.BaseByID(ref.Base); sch != nil {
		return sch, nil
	}
	return nil, fsm.ErrBaseDropped
}

// schemaAtHand is schemaSince where the catalog need not be synced, and else nil.
func (n *Node) schemaAtHand(ref schemaRef) *schema.Schema {
	if sch, ok := n.cat.Base(ref.Name); ok && sch.Base == ref.Base && sch.Version >= ref.Version {
		return sch
	}
	return nil
}

// conversionPoll is how often a write looks whether a change of types has ended.
const conversionPoll = 5 * time.Millisecond

// enterRows returns when a shard that this node leads knows a schema and no change of types is under way in it: rows that were written
// meanwhile would be lost if the change is taken back. None begins until leave is called.
func (n *Node) enterRows(ctx context.Context, g *dataGroup, ref schemaRef) (leave func(), err error) {
	gate := g.gates.of(ref.Base)
	for pause := time.Duration(0); ; pause = conversionPoll {
		sch, err := n.schemaSince(ctx, g.Group, ref)
		if err != nil {
			return nil, err
		}
		// The shard is checked under the gate, so that no change of types can begin between the check and the proposal.
		gate.RLock()
		if g.takesRows(sch) {
			return gate.RUnlock, nil
		}
		gate.RUnlock()
		if !n.leads(g.Group) {
			return nil, replica.ErrNotLeader
		}
		// The shard lacks the schema, or is converting. The catalog is synced first, since it says whether the conversion has ended.
		if err := errors.Join(g.Err(), n.sleep(ctx, pause), n.syncCatalogAsLeader(ctx, g.Group)); err != nil {
			return nil, err
		}
		if err := n.bringSchema(ctx, g, n.newest(sch)); err != nil {
			return nil, err
		}
	}
}

// tryEnterRows is enterRows where that need not wait, and else nil. It returns the gate, of which the caller has a read lock.
func (n *Node) tryEnterRows(g *dataGroup, ref schemaRef) *wait.Mutex {
	sch := n.schemaAtHand(ref)
	gate := g.gates.of(ref.Base)
	if sch == nil || !gate.TryRLock() {
		return nil
	}
	if !g.takesRows(sch) {
		gate.RUnlock()
		return nil
	}
	return gate
}

// takesRows says whether the group's shard is ready for rows under a schema. With live segments it is enough that it knows all
// attributes, events and properties: who changed the schema is telling the groups, and no write should wait for a segment.
func (g *dataGroup) takesRows(sch *schema.Schema) bool {
	s := g.sm.Shard(sch.Base)
	if s == nil {
		return false
	}
	known := schemaOf(s)
	return !known.Converting() && (known.Version >= sch.Version ||
		known.NextAttr == sch.NextAttr && known.NextEvent == sch.NextEvent && known.NextProp == sch.NextProp && live.Any(sch))
}

// bringSchema brings a schema to a shard that this node leads. It is a command of its own, because with rows it may be too long for one.
// The shard gets the newest: statements that are bound under it take what the group lacks for null.
func (n *Node) bringSchema(ctx context.Context, g *dataGroup, sch *schema.Schema) error {
	switch s := g.sm.Shard(sch.Base); {
	case sch.Converting(), s != nil && s.SchemaVersion() >= sch.Version: // who begins a change of types needs the shard's answer
		return nil
	case live.Any(sch):
		_, err := syncLiveCall.Call(ctx, n.router, refOf(sch))
		return err
	case s != nil && drops.FromShards(schemaOf(s), sch):
		if err := n.activeScans.pinShards(sch.Base); err != nil {
			return err
		}
	}
	_, err := settle(g.Propose(ctx, housekeeping(sch.Base, &change.Schema{To: sch})))
	return err
}

// housekeeping returns the command of a change that adds no data, and so passes when the disk is nearly full.
func housekeeping(base schema.BaseID, part change.Part) replica.Proposal {
	return replica.Proposal{Kind: KindData, Payload: fsm.EncodeData(nil, base, &change.Change{Parts: []change.Part{part}}), Critical: true}
}

// proposal makes the command of one piece, of which payload is the encoding.
func (n *Node) proposal(sch *schema.Schema, ch *change.Change, payload []byte, producer command.Producer) replica.Proposal {
	return replica.Proposal{
		Kind: KindData, Payload: payload, SchemaVersion: sch.Version, Producer: producer,
		Critical: onlyFrees(ch),
	}
}

// onlyFrees says whether a change only frees space; such changes pass when the disk is nearly full.
func onlyFrees(ch *change.Change) bool { return !slices.ContainsFunc(ch.Parts, change.AddsData) }
