package live

import "github.com/musterdb/muster/engine/incremental/transition"

// A server that is started on a backup derives again what time has caused since, and its triggers send that again. A receiver can
// drop those repetitions only if their keys are made of what both histories agree on: the contact, the direction, and the instant at
// which the transition was due. These are unique as long as the clock only moves forward. A clock that is set back passes the same
// instants again, so each set-back begins a new epoch, which is a part of the key too.
//
// The epoch is stored in the feed's record. Records from before an upgrade have none, and so keep the keys that they were sent with.

// derivationOfEpochs is the first derivation under which transitions get a transition.Contact.Epoch.
const derivationOfEpochs = 3

// advance moves the tracker's clock. Only what a step forward records gets an epoch: a transition that an operation has held back is
// due when it is released, which is no instant that another history would share.
func (s *Shard) advance(clock int64) {
	if s.Definitions().Derivation() >= derivationOfEpochs {
		if clock < s.tracker.Clock() {
			s.setBacks++
		} else {
			s.epoch = s.setBacks + 1
		}
	}
	s.tracker.Advance(clock)
	s.epoch = 0
}

// epochSink passes a tracker's transitions to the shard's feed, with the epoch of the current step.
type epochSink struct{ shard *Shard }

// Add implements transition.Sink.
func (e epochSink) Add(c *transition.Contact) {
	c.Epoch = e.shard.epoch
	e.shard.Feed().Add(c)
}
