package catalog

import (
	"slices"

	"github.com/musterdb/muster/query/diag"
)

// Progress is what the sender of a trigger has done since it last saved.
type Progress struct {
	ID       uint64 `json:"id"`
	Revision uint64 `json:"revision"` // that the sender works under

	Position   string        `json:"position"`
	Delivered  uint64        `json:"delivered,omitempty"`   // transitions
	Skipped    uint64        `json:"skipped,omitempty"`     // transitions of erased contacts
	OutboxDone bool          `json:"outbox_done,omitempty"` // all of it is delivered or parked
	Unpark     []string      `json:"unpark,omitempty"`      // keys of parked transitions that were delivered, or that guards took back
	Guards     GuardProgress `json:"guards,omitzero"`

	// These count under the newest revision only.
	Outbox     []Transition `json:"outbox,omitempty"`
	Park       []Transition `json:"park,omitempty"` // one that is parked already keeps its place
	ResendDone bool         `json:"resend_done,omitempty"`
	Pause      string       `json:"pause,omitempty"` // why the trigger cannot go on
}

// Refusals of progress.
var (
	ErrRevised    = diag.New(diag.Conflict, diag.Span{}, "the trigger was changed or dropped meanwhile")
	ErrParkedFull = diag.New(diag.Limit, diag.Span{}, "at most %d transitions of a trigger are parked", MaxParked).
			WithHint("RESEND or DROP PARKED OF TRIGGER makes room; then RESUME TRIGGER")
)

// advanceTrigger takes a position from a sender of an earlier revision too, so that PAUSE repeats nothing that was delivered,
// unless RESUME has set another since.
func (c *Catalog) advanceTrigger(in *Command) error {
	if in.Trigger == nil || in.Trigger.Progress == nil {
		return diag.New(diag.Internal, diag.Span{}, "an advance needs a trigger")
	}
	p, all := in.Trigger.Progress, c.st.Triggers[in.Base]
	i := slices.IndexFunc(all, func(t *Trigger) bool { return t.ID == p.ID })
	if i < 0 {
		return ErrRevised
	}
	next := *all[i]
	if p.Revision != next.Revision && (len(p.Outbox)+len(p.Park) > 0 || p.ResendDone || p.Pause != "") {
		return ErrRevised
	}
	if next.Parked = p.parked(next.Parked); len(next.Parked) > MaxParked {
		return ErrParkedFull
	}
	if p.Revision >= next.Rewound {
		next.Position = p.Position
	}
	next.Delivered += p.Delivered
	next.Skipped += p.Skipped
	next.advanceGuards(p)
	next.Resend = next.Resend && !p.ResendDone
	if p.OutboxDone || len(p.Outbox) > 0 {
		next.Outbox = p.Outbox
	}
	if p.Pause != "" {
		next.Paused, next.Reason, next.Resend = true, p.Pause, false
		next.Revision++
		c.signalRevised(in.Base)
	}
	all[i] = &next
	return nil
}

// parked returns what is parked after the progress.
func (p *Progress) parked(before []Transition) []Transition {
	if len(p.Park)+len(p.Unpark) == 0 {
		return before
	}
	gone := make(map[string]bool, len(p.Unpark))
	for _, key := range p.Unpark {
		gone[key] = true
	}
	var after []Transition
	place := make(map[string]int, len(before))
	for _, tr := range slices.Concat(before, p.Park) {
		if i, ok := place[tr.Key]; ok {
			after[i] = tr
		} else if !gone[tr.Key] {
			place[tr.Key] = len(after)
			after = append(after, tr)
		}
	}
	return after
}
