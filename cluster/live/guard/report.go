package guard

import (
	"cmp"
	"math"
	"slices"
)

// Reason says why a transition waits, or why it was held back for good. The numbers are stored.
type Reason uint8

// The reasons.
const (
	none Reason = iota

	Delay
	OutsideHours
	Operation // a load or a merge is changing the contact, or it waits for new boundaries
	Turn      // only the rate, a pause or a receiver keep it

	Cause
	Overtaken // the contact has entered or left since
	Deleted
	Expired
	Once
	Every
	Cap
	Resumed // RESUME has set another position, or skips it

	// Reasons is the length of Summary.ByReason, which the nodes of 0.3.0 decode, so it cannot grow. Summary.All has the later reasons too.
	Reasons
	Condition = Reasons     // that of a trigger on events does not hold
	Failed    = Reasons + 1 // its delay, its zone or its cap cannot be computed
	Dropped   = Reasons + 2 // a statement has given it up while it was parked, or has taken its direction from the trigger

	// The sender finds the following reasons when it is about to hand a mail over.
	NoAddress     = Reasons + 3 // the contact has none on the trigger's channel
	NoConsent     = Reasons + 4
	Refusal       = Reasons + 5 // the address has refused
	HeldOut       = Reasons + 6
	StepCondition = Reasons + 7 // that of a later step of a flow does not hold

	lastReason = StepCondition
)

// String returns the word that SHOW has.
func (r Reason) String() string {
	return [...]string{
		"", "after", "hours", "operation", "turn", "causes", "overtaken", "deleted", "expires", "once", "every", "cap", "resumed", "condition", "error", "dropped",
		"address", "consent", "refusal", "holdout", "step",
	}[r]
}

// Waits says that the transition may yet be sent.
func (r Reason) Waits() bool { return r <= Turn }

// Held is a transition that waits or was held back.
type Held struct {
	Transition
	Reason Reason
	Since  int64 // ms: when it was held back; 0 if it waits
	Until  int64 // ms: when it is looked at again, or from when on the contact can have the next mail; 0 if that is not known
}

const (
	// maxRecentHeld is how many of the transitions that were held back a queue remembers.
	maxRecentHeld = 1000
	// maxReady is no less than the largest batch.
	maxReady = 1000
)

// recordHeld counts a transition that was held back, and keeps it for SHOW HELD.
func (q *queue) recordHeld(h Held) {
	q.held[h.Reason]++
	h.Transition = q.asHeld(h.Transition)
	// Trimming by halves keeps the cost of an entry constant.
	if len(q.recentHeld) == 2*maxRecentHeld {
		q.recentHeld = slices.Delete(q.recentHeld, 0, maxRecentHeld)
	}
	q.recentHeld = append(q.recentHeld, h)
}

// Report returns the state of a trigger for its sender.
func (l *Ledger) Report(trigger uint64, now int64) Report {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := Report{Next: math.MaxInt64}
	q := l.queues[trigger]
	if q == nil {
		return r
	}
	r.Sender = q.sender
	r.Sent = q.sent
	r.Rate = slices.Clone(q.rate)
	r.Ready = q.waiting.countReady(0, now, maxReady)
	if len(q.waiting) > 0 {
		r.Next = q.waiting[0].ready
	}
	for _, it := range q.taken {
		if it.parked {
			r.Parked++
		} else {
			r.Taken = r.Taken + 1
			r.Next = min(r.Next, it.ready)
		}
	}
	r.Waiting = len(q.waiting) + r.Taken
	r.WaitingBytes = q.waitingBytes()
	r.Nominated = q.nominated()
	r.Early = q.earlyItems
	r.Failure = q.failure
	// Only the offers of the last step are reported: the sender has had the earlier ones.
	for _, it := range q.takenWhere(func(it *item) bool { return it.offered() && it.attempt.step == q.step }) {
		r.Offered = append(r.Offered, it.Transition)
		if l.contactDeleted(&it.Transition) {
			r.Gone = append(r.Gone, it.Key)
		}
	}
	return r
}

// ParkedKeys returns those of a trigger's parked transitions.
func (l *Ledger) ParkedKeys(trigger uint64) (keys []Key) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if q := l.queues[trigger]; q != nil {
		for _, it := range q.takenWhere(func(it *item) bool { return it.parked }) {
			keys = append(keys, it.Key)
		}
	}
	return keys
}

// accountedFor returns how many transitions are pending or have ended. It stands in for fired where that was not counted yet.
func (q *queue) accountedFor() uint64 {
	n := q.sent + q.erased + uint64(len(q.waiting)+len(q.taken))
	for _, held := range q.held {
		n += held
	}
	return n
}

// Summary counts the transitions of a trigger.
type Summary struct {
	ByReason [Reasons]uint64 // those that wait now, and all that were ever held back
	Erased   uint64          // while they waited
	Unmet    uint64          // held back for the reason Condition
	Failed   uint64          // likewise
	Dropped  uint64          // likewise
	Fired    uint64          // all that have arrived for the trigger, but for those that the catalog counts as skipped or dropped

	Barred [lastReason - Dropped]uint64 // held back for the reasons from NoAddress on
}

// All yields each reason with its count.
func (s Summary) All(yield func(Reason, uint64) bool) {
	for reason, n := range slices.Concat(s.ByReason[:], []uint64{s.Unmet, s.Failed, s.Dropped}, s.Barred[:]) {
		if !yield(Reason(reason), n) {
			return
		}
	}
}

// Add adds the numbers of another shard.
func (s *Summary) Add(more Summary) {
	for reason, n := range more.ByReason {
		s.ByReason[reason] += n
	}
	for i, n := range more.Barred {
		s.Barred[i] += n
	}
	s.Erased += more.Erased
	s.Unmet += more.Unmet
	s.Failed += more.Failed
	s.Dropped += more.Dropped
	s.Fired += more.Fired
}

// held describes a pending item for SHOW HELD.
func (it *item) held(now int64) Held {
	if it.taken() || it.ready <= now {
		return Held{Transition: it.Transition, Reason: Turn}
	}
	return Held{Transition: it.Transition, Reason: it.waitsFor, Until: it.ready}
}

// Summaries returns one for each trigger, by its id.
func (l *Ledger) Summaries(now int64) map[uint64]Summary {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := map[uint64]Summary{}
	for id, q := range l.queues {
		s := Summary{ByReason: [Reasons]uint64(q.held[:]), Erased: q.erased, Unmet: q.held[Condition], Failed: q.held[Failed], Dropped: q.held[Dropped], Fired: q.fired}
		copy(s.Barred[:], q.held[NoAddress:])
		if !q.Identity {
			s.Fired = q.accountedFor()
		}
		for it := range q.all {
			if !it.parked {
				s.ByReason[it.held(now).Reason]++
			}
		}
		all[id] = s
	}
	return all
}

// maxListed bounds each of the two parts of List.
const maxListed = maxRecentHeld

// List returns the transitions of a trigger that are next, and those that were held back last.
func (l *Ledger) List(trigger uint64, now int64) (list []Held) {
	l.mu.Lock()
	defer l.mu.Unlock()
	q := l.queues[trigger]
	if q == nil {
		return nil
	}
	// This selects the first maxListed items without sorting all: candidates are cut back whenever there are twice as many.
	var next []*item
	var limit *item // the first item that was cut off; no later one can be among the first
	cut := func() {
		slices.SortFunc(next, byReadiness)
		if len(next) > maxListed {
			limit = next[maxListed]
			next = next[:maxListed]
		}
	}
	for it := range q.all {
		if !it.parked && (limit == nil || byReadiness(it, limit) < 0) {
			next = append(next, it)
			if len(next) == 2*maxListed {
				cut()
			}
		}
	}
	cut()
	for _, it := range next {
		list = append(list, it.held(now))
	}
	return append(list, q.recentHeld[max(len(q.recentHeld)-maxListed, 0):]...)
}

// OfContact is List for one contact, by the ids of all triggers and in no order. It reads every pending item of the shard.
func (l *Ledger) OfContact(id string, now int64) map[uint64][]Held {
	l.mu.Lock()
	defer l.mu.Unlock()
	found := map[uint64][]Held{}
	for trigger, q := range l.queues {
		if q.keepsUnanswered() {
			continue
		}
		for it := range q.all {
			if it.Contact == id && !it.parked && !l.contactDeleted(&it.Transition) {
				found[trigger] = append(found[trigger], it.held(now))
			}
		}
		for _, h := range q.recentHeld {
			if h.Contact == id {
				found[trigger] = append(found[trigger], h)
			}
		}
	}
	return found
}

// Join makes one list of those of all shards: what waits in the order in which it is sent, then what was held back, the latest first.
func Join(lists [][]Held) []Held {
	var waiting, held []Held
	for _, h := range slices.Concat(lists...) {
		if h.Reason.Waits() {
			waiting = append(waiting, h)
		} else {
			held = append(held, h)
		}
	}
	slices.SortStableFunc(waiting, func(a, b Held) int { return cmp.Or(cmp.Compare(a.Until, b.Until), cmp.Compare(a.At, b.At)) })
	slices.Reverse(held)
	slices.SortStableFunc(held, func(a, b Held) int { return cmp.Compare(b.Since, a.Since) })
	return append(waiting[:min(len(waiting), maxListed)], held[:min(len(held), maxListed)]...)
}

// VisitIDs calls visit with every contact id that the ledger holds, possibly more than once.
func (l *Ledger) VisitIDs(visit func(id []byte)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, q := range l.queues {
		for it := range q.all {
			visit([]byte(it.Contact))
		}
		for i := range q.recentHeld {
			visit([]byte(q.recentHeld[i].Contact))
		}
	}
}

// asHeld returns a transition as recentHeld keeps it. Nobody looks for its event again, so the reference goes. The serial takes the place
// of the number, because two events may agree in all else: one that was deleted, and one that got its id in the same millisecond.
func (q *queue) asHeld(t Transition) Transition {
	if q.Identity && t.Event != "" {
		t.Number = cmp.Or(serialOf(&t), t.Number)
	}
	t.Event = ""
	return t
}
