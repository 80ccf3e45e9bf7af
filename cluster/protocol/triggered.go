package protocol

import (
	"fmt"
	"strings"
)

// Triggered is the transitions of one operation that a trigger gets. Its guards may still hold some back.
type Triggered struct {
	Trigger  string `json:"trigger"`
	Entered  uint64 `json:"entered"`
	Left     uint64 `json:"left"`
	Silenced bool   `json:"silenced,omitempty"` // the operation said triggers = false, so the trigger sends none of them
	// Uncounted says that a dry run cannot tell the numbers, because the segment compares contacts with each other, or the dry run is that of a SUBSCRIBE.
	Uncounted bool `json:"uncounted,omitempty"`
}

// Triggers lists the triggers that get transitions of an operation, the oldest first. A pointer to none is nil.
type Triggers []Triggered

// maxTold is how many triggers Lines names. A message must fit into a header.
const maxTold = 20

// Lines says it in words, a line for each trigger. With dryRun it says what would be.
func (all *Triggers) Lines(dryRun bool) (lines []string) {
	if all == nil {
		return nil
	}
	for i, t := range *all {
		if i == maxTold && len(*all) > maxTold+1 {
			return append(lines, fmt.Sprintf("and %d more triggers", len(*all)-maxTold))
		}
		lines = append(lines, t.line(dryRun))
	}
	return lines
}

// Text is Lines as the end of a message.
func (all *Triggers) Text(dryRun bool) string {
	return strings.Join(append([]string{""}, all.Lines(dryRun)...), "; ")
}

func (t Triggered) line(dryRun bool) string {
	if t.Uncounted {
		return "the transitions of trigger " + t.Trigger + " cannot be counted beforehand, because its segment compares contacts with each other"
	}
	var parts []string
	if t.Entered > 0 {
		parts = append(parts, fmt.Sprint(t.Entered, " entered"))
	}
	if t.Left > 0 {
		parts = append(parts, fmt.Sprint(t.Left, " left"))
	}
	what := fmt.Sprintf("%d transitions (%s)", t.Entered+t.Left, strings.Join(parts, ", "))
	if t.Entered+t.Left == 1 {
		what = strings.Replace(what, "transitions", "transition", 1)
	}
	switch {
	case t.Silenced && dryRun:
		return what + " would be kept from trigger " + t.Trigger
	case t.Silenced:
		return what + " kept from trigger " + t.Trigger
	case dryRun:
		return "trigger " + t.Trigger + " would get " + what
	}
	return "trigger " + t.Trigger + " gets " + what
}

// Defined says in the answer to a CREATE what became of the thing, or would.
func Defined(replaced, dryRun bool) string {
	how := "created"
	if replaced {
		how = "replaced"
	}
	if dryRun {
		return "would be " + how
	}
	return how
}

// Effects has, for programs, the numbers that the message of a statement gives in words.
type Effects struct {
	Triggers *Triggers `json:"triggers,omitempty"` // what they get from a change of a segment, or would get
	Release  *Release  `json:"release,omitempty"`  // of a dry run that changes a trigger
	Losses   *[]Loss   `json:"losses,omitempty"`   // of a dry run of UNSUBSCRIBE
	Undone   *Undone   `json:"undone,omitempty"`   // of DELETE FROM channel_choices, or its dry run
	// Unsuppressed is how many of the values of an UNSUPPRESS were suppressed.
	Unsuppressed uint64 `json:"unsuppressed,omitempty"`
}

// Loss says how many of the contacts that a channel reaches it would lose.
type Loss struct {
	Channel   string `json:"channel"`
	Reachable uint64 `json:"reachable"`
	Lost      uint64 `json:"lost"`
}

// Undone counts the contacts whose choices are taken back, each once for each channel.
type Undone struct {
	Freed        int `json:"freed"` // no refusal stands any more
	StillRefused int `json:"still_refused"`
	RefusedAgain int `json:"refused_again"`
}

// Release is what a change of a trigger would do to the transitions that wait for its guards.
type Release struct {
	Released uint64   `json:"released"`
	HeldBack uint64   `json:"held_back"`
	Waiting  uint64   `json:"waiting"`
	Unread   uint64   `json:"unread"`          // at most so many more wait on disk
	Notes    []string `json:"notes,omitempty"` // what else may surprise, for people
}
