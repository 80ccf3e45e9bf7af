package live_test

import (
	"maps"
	"math/bits"
	"slices"
	"testing"

	"github.com/musterdb/muster/cluster/live"
	"github.com/musterdb/muster/cluster/live/feed"
	"github.com/musterdb/muster/engine/incremental/transition"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// group is two replicas that get the same log, and a watcher who adds the leader's transitions up.
type group struct {
	t                *testing.T
	leader, follower *replica
	now              int64
	schema           *schema.Schema

	reader  *feed.Reader
	members map[schema.SegmentID]map[string]bool // those at creation, and the transitions since

	derivation int
	under      live.Operation             // of the writes to come
	open       map[uint64]map[string]bool // operations, with the contacts that they have written to
	recorded   map[schema.SegmentID]map[string][]recordedMove
	revived    []schema.SegmentID // those that were live, ceased to be, and are live again

	identities map[identity]bool // of the transitions with an epoch

	transitions, byTime int
}

func newGroup(t *testing.T, now, feedBytes int64) *group {
	return &group{
		t: t, now: now, leader: newReplica(t, feedBytes), follower: newReplica(t, feedBytes), members: map[schema.SegmentID]map[string]bool{},
		derivation: live.NewestDerivation, open: map[uint64]map[string]bool{}, recorded: map[schema.SegmentID]map[string][]recordedMove{},
		identities: map[identity]bool{},
	}
}

// identity is what the key of a transition with an epoch is made of.
type identity struct {
	contact string
	move    transition.Move
	due     int64
	epoch   uint32
}

// noteIdentity holds that no two transitions of a live segment have the same.
func (g *group) noteIdentity(rec *feed.Record, move int) {
	if rec.Epoch == 0 {
		return
	}
	id := identity{string(rec.ID), rec.Moves[move], rec.DueOf(move), rec.Epoch}
	if g.identities[id] || rec.Cause != transition.Time {
		g.t.Fatalf("%+v with the cause %s; want a new identity, and the cause time", id, rec.Cause)
	}
	g.identities[id] = true
}

type recordedMove struct {
	stamp, due int64
	entered    bool
	cause      transition.Cause
	number     int // among all transitions
}

func (g *group) commit(e entry) {
	e.under = g.under
	g.leader.apply(e)
	g.follower.apply(e)
	a, b := g.leader.Feed(), g.follower.Feed()
	if a == nil {
		return
	}
	g.watch()
	g.noteHeld(e)
	if a.Next() != b.Next() || a.Hash() != b.Hash() {
		g.t.Fatalf("the leader has %d transitions with the hash %x, the follower %d with %x", a.Next(), a.Hash(), b.Next(), b.Hash())
	}
}

// noteHeld remembers whom an operation has written to.
func (g *group) noteHeld(e entry) {
	if e.under.ID == 0 || g.leader.Definitions().Derivation() < 2 {
		return
	}
	for _, bytes := range e.changes {
		ch, err := change.Decode(bytes)
		must(g.t, err)
		for _, p := range ch.Parts {
			if u, ok := p.(*change.Upsert); ok {
				for i := range u.IDs.Len() {
					_, exists := g.leader.data.OwnView().Lookup(u.IDs.At(i))
					g.open[e.under.ID][string(u.IDs.At(i))] = exists
				}
			}
		}
	}
}

func encoded(parts ...change.Part) []byte { return change.Encode(nil, &change.Change{Parts: parts}) }

func (g *group) write(parts ...change.Part) {
	g.commit(entry{stamp: g.now, changes: [][]byte{encoded(parts...)}})
}

func (g *group) tick() {
	before := g.transitions
	g.commit(entry{stamp: g.now, command: live.Tick()})
	g.byTime += g.transitions - before
}

// catchUp ticks only if a node with that replica would, so that a due time that is missing or late shows.
func (g *group) catchUp(leading *replica) {
	if leading.Due() > g.now && leading.Clock() <= g.now {
		return
	}
	if g.tick(); leading.Due() <= g.now {
		g.t.Fatalf("after a tick at %d the shard is due at %d", g.now, leading.Due())
	}
}

// update brings a schema and its definitions, and notes the first members of segments that begin to live.
func (g *group) update(sch *schema.Schema, to *live.Definitions) {
	if to == nil {
		g.catchUp(g.leader) // the feed is cleared with the last live segment, before the watcher could read on
		g.write(&change.Schema{To: sch})
	} else {
		g.seed(to)
		for command := range g.leader.cfg.Cache.NewUpdate(g.leader.Definitions(), to, sch).Commands() {
			g.commit(entry{stamp: g.now, command: live.Under(g.under, command)})
		}
	}
	if to == nil {
		for id := range g.open {
			clear(g.open[id])
		}
	}
	before := g.members
	g.schema, g.members = sch, map[schema.SegmentID]map[string]bool{}
	for _, seg := range sch.Segments {
		switch {
		case seg.Live() && before[seg.ID] != nil:
			g.members[seg.ID] = before[seg.ID]
		case seg.Live():
			if g.recorded[seg.ID] != nil {
				g.revived = append(g.revived, seg.ID)
			}
			g.members[seg.ID], g.recorded[seg.ID] = g.snapshot(g.leader, seg.ID), map[string][]recordedMove{}
			maps.DeleteFunc(g.identities, func(id identity, _ bool) bool { return id.move.Segment() == seg.ID })
		}
	}
}

// seed brings the history that definitions ask for.
func (g *group) seed(to *live.Definitions) {
	for _, reach := range to.Reaches(g.now) {
		if !g.leader.Lacks(reach) {
			continue
		}
		g.commit(entry{stamp: g.now, command: live.AwaitHistory(reach.Segment)})
		commands, err := g.leader.Seed(g.t.Context(), reach)
		must(g.t, err)
		for _, command := range commands {
			g.commit(entry{stamp: g.now, command: command})
		}
	}
}

func (g *group) watch() {
	if g.reader == nil {
		reader, err := g.leader.Feed().Read(0)
		must(g.t, err)
		g.reader = reader
		g.t.Cleanup(reader.Close)
	}
	for {
		rec, err := g.reader.Next()
		if must(g.t, err); rec == nil {
			return
		}
		g.addUp(rec)
	}
}

func (g *group) addUp(rec *feed.Record) {
	id := string(rec.ID)
	if rec.Stamp > g.now || !slices.IsSorted(rec.Moves) {
		g.t.Fatalf("at %d the feed has %+v", g.now, rec)
	}
	for operation, held := range g.open {
		if held[id] && !rec.Deleted {
			g.t.Fatalf("%.20q moves while the operation %d writes to it: %+v", id, operation, rec)
		}
		delete(held, id)
	}
	for i, move := range rec.Moves {
		g.noteIdentity(rec, i)
		if all := g.recorded[move.Segment()]; all != nil {
			all[id] = append(all[id], recordedMove{rec.Stamp, rec.DueOf(i), move.Entered(), rec.Cause, g.transitions + i})
		}
		switch in := g.members[move.Segment()]; {
		case in == nil:
			g.t.Fatalf("%.20q moves in segment %d, which was not live", id, move.Segment())
		case move.Entered() && in[id]:
			g.t.Fatalf("%.20q enters segment %d twice: %s", id, move.Segment(), g.condition(move.Segment()))
		case move.Entered():
			in[id] = true
		case !in[id]:
			g.t.Fatalf("%.20q leaves segment %d without being in it: %s", id, move.Segment(), g.condition(move.Segment()))
		default:
			delete(in, id)
		}
	}
	for _, all := range g.recorded {
		if rec.Deleted {
			delete(all, id)
		}
	}
	g.transitions += len(rec.Moves)
}

func (g *group) condition(id schema.SegmentID) string {
	return g.schema.Segments[slices.IndexFunc(g.schema.Segments, func(s schema.Segment) bool { return s.ID == id })].Text
}

func (g *group) snapshot(r *replica, id schema.SegmentID) map[string]bool {
	snap, next, err := r.Snapshot()
	must(g.t, err)
	defer snap.Release()
	if next != g.reader.Number() {
		g.t.Fatalf("the snapshot is of transition %d, the feed ends at %d", next, g.reader.Number())
	}
	members := make(map[string]bool, len(g.members[id]))
	for chunk := range snap.View().Chunks() {
		words, err := snap.Members(g.t.Context(), id, chunk)
		must(g.t, err)
		for i, word := range words {
			for ; word != 0; word &= word - 1 {
				members[string(snap.View().ID(uint32(chunk<<16+i*64+bits.TrailingZeros64(word))))] = true
			}
		}
	}
	return members
}

// compare holds what the transitions of a segment add up to to the members that somebody else knows.
func (g *group) compare(id schema.SegmentID, who string, want map[string]bool) {
	if got := g.members[id]; !maps.Equal(got, want) {
		g.t.Fatalf("segment %d at %d (the shard's clock is %d, due at %d): %s\nonly by the transitions: %.20q\nonly by %s: %.20q",
			id, g.now, g.leader.Clock(), g.leader.Due(), g.condition(id), someWithout(got, want), who, someWithout(want, got))
	}
}

func someWithout(all, others map[string]bool) []string {
	ids := slices.DeleteFunc(slices.Sorted(maps.Keys(all)), func(id string) bool { return others[id] })
	return ids[:min(len(ids), 10)]
}

func setOf(ids []string) map[string]bool {
	set := make(map[string]bool, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}
