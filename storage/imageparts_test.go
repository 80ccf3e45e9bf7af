package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/section"
	"github.com/musterdb/muster/storage/slab"
	"github.com/musterdb/muster/storage/testseed"
)

// partChecks follows the states of a shard. StateHash is the oracle of PartHashes: each must change exactly when the other does.
type partChecks struct {
	audit      section.PartAudit
	hashes     PartHashes
	sum, whole uint64
}

func (p *partChecks) check(t *testing.T, v *View) (changed []section.Part) {
	t.Helper()
	changed, err := p.audit.Check(ImageParts(v))
	if err != nil {
		t.Fatal(err)
	}
	sum, whole := p.hashes.Sum(v), StateHash(v)
	if sum != new(PartHashes).Sum(v) {
		t.Fatal("a part's hash is stale")
	}
	if (sum == p.sum) != (whole == p.whole) {
		t.Fatalf("the sum has gone from %x to %x, and StateHash from %x to %x", p.sum, sum, p.whole, whole)
	}
	p.sum, p.whole = sum, whole
	return changed
}

const partsClock = 1_700_000_000_000

func opens(n int, event func(i int) (contact int, ms, value int64)) *change.Track {
	tr := &change.Track{Stamp: partsClock, Event: 1, Props: []change.Column{{ID: uint32(schema.FirstPropID), Type: schema.Type{Kind: schema.KindInt}}}}
	for i := range n {
		contact, ms, value := event(i)
		tr.IDs.AppendString(fmt.Sprint("c", contact))
		tr.Times = append(tr.Times, ms)
		tr.Props[0].Ints = append(tr.Props[0].Ints, value)
	}
	return tr
}

func TestPartsChangeByWhatWasWritten(t *testing.T) {
	testseed.SkipIfQuick(t)
	const contacts, events = 2 * schema.ChunkRows, 6 * schema.ChunkRows
	s := New(slab.New(), testSchema())
	defer s.Free()
	for from := 0; from < events; from += 8192 {
		mustApply(t, s, opens(8192, func(i int) (int, int64, int64) {
			return (from + i) % contacts, partsClock - int64(events-from-i)*20_001, int64(i) << 40
		}))
	}
	maintain := func() {
		for mustApply(t, s, &change.Maintain{}).Pending {
		}
	}
	maintain()
	mustApply(t, s, &change.Forget{})
	var checks partChecks
	checks.check(t, &s.View)
	want := func(what, names string) {
		t.Helper()
		var got []string
		for _, p := range checks.check(t, &s.View) {
			got = append(got, strings.TrimRight(p.Name, "0123456789"))
		}
		if strings.Join(got, " ") != names || checks.hashes.Read >= checks.hashes.All {
			t.Errorf("%s has changed %q, want %q; %d of %d parts were hashed", what, got, names, checks.hashes.Read, checks.hashes.All)
		}
	}
	want("nothing", "")
	mustApply(t, s, opens(1, func(int) (int, int64, int64) { return contacts - 1, partsClock, 1 }))
	want("a new event", "c1-tail")
	mustApply(t, s, opens(1, func(int) (int, int64, int64) { return 5, partsClock - events*20_000, 1 }))
	want("a late event", "c0-t")
	mustApply(t, s, &change.Delete{IDs: idsOf("c70000")})
	maintain()
	mustApply(t, s, &change.Forget{})
	for _, p := range checks.check(t, &s.View) {
		if p.Name != "head" && !strings.HasPrefix(p.Name, "c1-") {
			t.Errorf("an erasure in chunk 1 has changed %s", p.Name)
		}
	}
	read := 0
	for range rehashEvery {
		checks.hashes.Sum(&s.View)
		read += checks.hashes.Read
	}
	if read != checks.hashes.All {
		t.Errorf("%d of %d unchanged parts were read again", read, checks.hashes.All)
	}

	// Each part is missed.
	parts := ImageParts(&s.View)
	for i, p := range parts {
		var image bytes.Buffer
		section.WriteParts(&image, parts[:i])
		section.WriteParts(&image, parts[i+1:])
		if _, err := ReadImage(slab.New(), &image); err == nil {
			t.Errorf("an image without %s is read", p.Name)
		}
	}
}

func TestPartHashesSeeOnlyTheOrderWithinAnInstant(t *testing.T) {
	type event struct{ contact, ms, value int }
	sum := func(events ...event) uint64 {
		s := New(slab.New(), testSchema())
		defer s.Free()
		mustApply(t, s, opens(len(events), func(i int) (int, int64, int64) {
			return events[i].contact, partsClock + int64(events[i].ms), int64(events[i].value)
		}))
		return new(PartHashes).Sum(&s.View)
	}
	first, second, later, other := event{1, 0, 1}, event{1, 0, 2}, event{1, 1, 3}, event{2, 0, 4}
	want := sum(first, second, later, other)
	if sum(other, later, first, second) != want || sum(first, other, later, second) != want || sum(other)+sum(first, second, later) != want {
		t.Error("the sum depends on rows or arrival")
	}
	if sum(second, first, later, other) == want || sum(first, second, event{2, 1, 3}, other) == want || sum(first, second, event{1, 2, 3}, other) == want {
		t.Error("the sum misses the order, a contact or a time")
	}
}

// A dropped property changes no block, but leaves the image of each. The shard is so small that its groups of blocks stay the same.
func TestADroppedPropertyChangesItsParts(t *testing.T) {
	const events, halfAYear = 8192, 183 * 24 * 3_600_000
	s := New(slab.New(), testSchema())
	defer s.Free()
	mustApply(t, s, opens(events, func(i int) (int, int64, int64) {
		return i % 100, partsClock - int64(events-i)*halfAYear/events, int64(i)
	}))
	for mustApply(t, s, &change.Maintain{}).Pending {
	}
	var checks partChecks
	checks.check(t, &s.View)
	dropped := s.Schema().Clone()
	dropped.Version++
	dropped.Events[0].Props = nil
	mustApply(t, s, &change.Schema{To: dropped})
	changed := checks.check(t, &s.View)
	if !slices.ContainsFunc(changed, func(p section.Part) bool { return strings.HasPrefix(p.Name, "c0-t") && p.Name != "c0-tail" }) {
		t.Errorf("none of the %d changed parts has old events", len(changed))
	}
}
