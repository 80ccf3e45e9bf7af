package replica

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
)

// TestClusterVersion raises the version of the cluster in a group's log. What stands under it changes there, also for who
// reads the log or an image later, and a program that does not know the version does not start.
func TestClusterVersion(t *testing.T) {
	t.Parallel()
	two := []Behaviour{{MaxProducers: 3, ProducerTTL: time.Hour}, {MaxProducers: 1, ProducerTTL: time.Hour}}
	dir := t.TempDir()
	g, j := start(t, Config{Dir: dir, Behaviours: two})
	write := func(session byte, twice bool) {
		t.Helper()
		res, err := g.Propose(t.Context(), Proposal{Kind: kindAdd, Payload: []byte{session}, Producer: command.Producer{ID: pid(session), Seq: 1}})
		if err != nil || res.Err != nil || res.Duplicate != twice {
			t.Fatalf("session %d: %+v, %v; want a duplicate: %t", session, res, err, twice)
		}
	}
	write(1, false)
	write(2, false)
	write(1, true) // version 1 remembers three
	if err := g.Raise(t.Context(), 2); err != nil || g.Version() != 2 {
		t.Fatalf("version %d, %v", g.Version(), err)
	}
	write(3, false)
	write(1, false) // version 2 remembers one
	check := func(how string) {
		t.Helper()
		if want := []uint64{1, 1, 2, 2}; !slices.Equal(j.versions, want) || g.Version() != 2 {
			t.Errorf("%s: commands took effect under %v, want %v; the group has version %d", how, j.versions, want, g.Version())
		}
		write(1, true)
	}
	check("at once")
	closeGroup(t, g)
	refused := func(how, what string) {
		t.Helper()
		_, _, err := try(t, Config{Dir: dir, Behaviours: two[:1]})
		if !errors.Is(err, command.ErrVersion) && !errors.Is(err, ErrPoisoned) || err == nil || !strings.Contains(err.Error(), what) || !strings.Contains(err.Error(), remedyNewer) {
			t.Errorf("an older program started from %s: %v", how, err)
		}
	}
	refused("the log", "before entry")
	g, j = start(t, Config{Dir: dir, Behaviours: two})
	check("from the log")
	snapshot(t, g)
	closeGroup(t, g)
	refused("the image", "the snapshot")
	g, _ = start(t, Config{Dir: dir, Behaviours: two})
	if g.Version() != 2 {
		t.Errorf("from the image the group has version %d", g.Version())
	}
	write(1, true)
}

// TestOldHeads reads the heads of images as the programs of before wrote them.
func TestOldHeads(t *testing.T) {
	le := binary.LittleEndian
	for version, numbers := range map[byte][]uint64{'1': {7, 1000}, '2': {7, 1000, 900}, '3': {7, 1000, 900, 1}} {
		b := append([]byte(headName), version)
		for _, n := range numbers {
			b = le.AppendUint64(b, n)
		}
		b = append(le.AppendUint32(b, 5), "what follows"...)
		want := imageHead{applied: 7, stamp: 1000, steady: 900, version: 1, producers: 5}
		if version == '1' {
			want.steady = 1000
		}
		r := bytes.NewReader(b)
		if got, err := readHead(r); err != nil || got != want || r.Len() != len("what follows") {
			t.Errorf("version %c: %+v, %v, %d bytes left", version, got, err, r.Len())
		}
	}
	for head, newer := range map[string]bool{"MUSTREP6": true, "MUSTREP0": false, "MUSTERED": false} {
		if _, err := readHead(strings.NewReader(head + strings.Repeat("\x00", 100))); err == nil || errors.Is(err, command.ErrVersion) != newer {
			t.Errorf("%s: %v", head, err)
		}
	}
}

func TestImageOfAnOlderVersionIsReplaced(t *testing.T) {
	t.Parallel()
	cfg := Config{Dir: t.TempDir(), Behaviours: behaviours[:2]}
	g, _ := start(t, cfg)
	addN(t, g, 0, 3)
	snapshot(t, g)
	closeGroup(t, g)

	g, _ = start(t, cfg)
	old := g.Stats().ImageIndex
	if g.HasOldImage() {
		t.Error("the image is old before the upgrade")
	}
	if err := g.Raise(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); g.Stats().ImageIndex == old; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("no new image")
		}
	}
	closeGroup(t, g)
	if g, _ = start(t, cfg); g.HasOldImage() {
		t.Error("the new image is old too")
	}
}

func TestALeaderRaisesItsGroupBeforeAnyProposal(t *testing.T) {
	t.Parallel()
	add := Proposal{Kind: kindAdd, Payload: []byte{1}}
	cfg := Config{Dir: t.TempDir(), MinVersion: 3, BeforeMinVersion: []Proposal{add}}
	// The second start replays the log, and has nothing to raise.
	for _, want := range [][]uint64{{1, 3}, {1, 3, 3}} {
		g, j := start(t, cfg)
		if _, err := g.Propose(t.Context(), add); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(j.versions, want) {
			t.Errorf("commands took effect under %v, want %v", j.versions, want)
		}
		closeGroup(t, g)
	}
}
