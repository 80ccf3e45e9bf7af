package guard

// A waiting transition of a segment goes through a merge by the steps of an event (merge_events.go), with its key, its step and its due
// instant. It goes last, when the target has all data, because it holds only if the target is then on the same side of the segment.
// If both contacts wait, the one who is further in the flow goes on.

// followsMerges says whether items go to the target of a merge. A trigger that does not check sends the target's own transition at once
// instead, and the receiver of both directions keeps a list of ids.
func (s *Settings) followsMerges() bool {
	return s.Rules.OnEvent || s.FollowsMerges && s.Rules.Checks() && s.OmitsEntered != s.OmitsLeft
}

// outlasts says that a transition of an item's contact is only the work of the merge that moves the item.
func (it *item) outlasts(a *Arrival) bool {
	return it.leaving || it.inherited && it.Entered == a.Entered
}

// WaitingTransitions returns the ids of the triggers on segments that have a transition of a contact for a merge to take along.
func (l *Ledger) WaitingTransitions(id string, row uint32) (triggers []uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for trigger, q := range l.queues {
		if !q.Rules.OnEvent && len(q.itemsOf(id, row)) > 0 {
			triggers = append(triggers, trigger)
		}
	}
	return triggers
}

// TargetState is what a ledger cannot see of the target of a merge.
type TargetState struct {
	Holds     bool // it is on the side of the segment that the transition leads to
	HasUnread bool // the feed has a transition of its own that has not arrived
}

// inheritTransition applies InheritTransition. Each pass of a merge repeats it, and the target may change in between.
func (c applier) inheritTransition(id string, trigger uint64, t Transition, target TargetState) {
	q := c.queues[trigger]
	t.Contact = id
	t.Row = AnyRow
	t = c.locate(t)
	if q == nil || t.Row == noRow || q.hasHeldBack(&t) {
		return
	}
	own := q.latest[id]
	if own != nil && own.inherited && own.At == t.At {
		if !target.Holds {
			c.overtake(q, own, Overtaken)
		}
		return
	}
	if why := c.whyNotInherited(q, &t, own, target); why != none {
		q.recordHeld(Held{Transition: t, Reason: why, Since: c.now})
		return
	}
	if own != nil {
		c.overtake(q, own, Overtaken)
	}
	q.arrived++
	q.add(&item{Transition: t, order: q.arrived, ready: q.Rules.ReadyAt(&t), waitsFor: Delay, inherited: q.FollowsMerges})
}

// whyNotInherited returns why a transition ends at a merge, or none. own is the target's item, and may be nil.
func (c applier) whyNotInherited(q *queue, t *Transition, own *item, target TargetState) Reason {
	entries := len(q.mails.byRow.values(t.Row)) // of both contacts
	switch {
	case !target.Holds, own != nil && (own.Step >= t.Step || own.leaving):
		return Overtaken
	case own != nil:
		return none
	case q.Rules.Once && entries > 1: // the target has been through the flow
		return Once
	case q.Rules.Once && entries == 1: // a later step is news to the target, and once itself judges the first
		return none
	case target.HasUnread, c.shard.Withholds(t.Row, q.Segment): // it takes the place of the target's own
		return none
	case t.Entered, q.isFinished(t.Row): // the target had made this transition before the merge, and is due nothing
		return Overtaken
	}
	return none
}

// retriesInherited says that the only mail of an item's contact is an attempt at that very item, from before a merge.
func (q *queue) retriesInherited(it *item) bool {
	if !it.inherited {
		return false
	}
	had := q.mails.byRow.values(it.Row)
	return len(had) == 1 && had[0] == packMail(instantOf(had[0]), it.Key)
}
