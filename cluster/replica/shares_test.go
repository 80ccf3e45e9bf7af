package replica

import (
	"bytes"
	"io"
	"testing"
	"time"

	"github.com/musterdb/muster/cluster/replica/command"
)

// ownedMachine takes the first byte of a payload for its owner, who is gone if there is a second.
type ownedMachine struct{ StateMachine }

func (ownedMachine) Apply(uint64, *command.Command) any { return nil }
func (ownedMachine) Restore(io.Reader) error            { return nil }
func (ownedMachine) OwnerOf(cmd *command.Command) (uint32, bool) {
	return uint32(cmd.Payload[0]), len(cmd.Payload) > 1
}

func TestProducersHaveShares(t *testing.T) {
	const room, quiet, greedy = 3, 1, 2
	cfg := Config{StateMachine: ownedMachine{}, Behaviours: []Behaviour{
		{MaxProducers: room, ProducerTTL: time.Hour}, {MaxProducers: room, ProducerTTL: time.Hour, Shares: true},
	}}
	m, now := newMachine(cfg), int64(0)
	known := func(id byte, purpose command.Purpose, payload ...byte) bool {
		t.Helper()
		now++
		entry, _ := (&command.Command{Kind: kindAdd, Stamp: now, Payload: payload, Producer: command.Producer{ID: pid(id), Seq: 1, Purpose: purpose}}).Append(nil)
		cmd, err := command.Decode(entry)
		if err != nil {
			t.Fatal(err)
		}
		res, _ := m.applyCommand(1, cmd)
		return res.Duplicate
	}
	flood := func(from byte) {
		for i := range byte(2 * room) {
			known(from+i, command.ForKey, greedy)
		}
	}
	known(1, command.ForKey, quiet)
	if flood(100); known(1, command.ForKey, quiet) {
		t.Fatal("a group of the older version has shares")
	}

	m.useVersion(2)
	others := func() [5]bool {
		return [...]bool{
			known(1, command.ForKey, quiet), known(2, command.ForKey, quiet),
			known(3, command.ForLoad, greedy), known(4, command.ForMerge, greedy), known(5, command.ForAnything, greedy),
		}
	}
	others()
	head := m.appendHead(nil, m.producers)
	m = newMachine(cfg)
	if err := m.restore(bytes.NewReader(head)); err != nil || !bytes.Equal(m.appendHead(nil, m.producers), head) {
		t.Fatalf("the image is another when it is read back: %v", err)
	}
	if flood(120); others() != [...]bool{true, true, true, true, true} {
		t.Error("the keys of one owner have pushed out other producers")
	}
	if stamp, fill := (&Group{fsm: m}).OldestKey(greedy); fill != 1 || stamp != now-5-(room-1) {
		t.Errorf("at %d the oldest key is of %d, and the share is filled to %v", now, stamp, fill)
	}
	if known(120, command.ForKey, greedy) {
		t.Error("a share has no bound")
	}
	if known(6, command.ForAnything, greedy, 0); len(m.producers.shares) != 2 || !known(2, command.ForKey, quiet) {
		t.Errorf("%d shares are left when an owner is gone", len(m.producers.shares))
	}
}
