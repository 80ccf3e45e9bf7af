package diff

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/protocol"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/phrase"
)

// Tally is what a comparison has found.
type Tally struct {
	protocol.Compared
	// Counted says that the counts are worth reporting. It is false after a first load, whose rows are all new.
	Counted bool
	// Rejected has the rows that only the comparison could reject. Their Row field only identifies the file.
	Rejected []tabular.RowError
	// Answered has the lines of schema.Form.Answers that the load is to store once its rows are in.
	Answered string

	events      bool
	dryRun      bool
	firstRepeat string // the place of a row that repeats an id; empty if none is known
	notes       []tabular.Notice
}

func (t *Tally) note(text string) { t.notes = append(t.notes, tabular.Notice{Text: text}) }

// Dropped reclassifies new rows that the shards dropped as duplicate ids.
func (t *Tally) Dropped(rows uint64) {
	t.New -= int64(rows)
	t.RepeatedIDs += int64(rows)
	t.Counted = t.Counted || rows > 0
}

// Summary returns the numbers as in "100 new, 1,000 already in, 1 differs"; nothing unless they are Counted.
func (t *Tally) Summary() string {
	if !t.Counted {
		return ""
	}
	var parts []string
	say := func(always bool, n int64, one, many string) {
		if always || n > 0 {
			parts = append(parts, counted(n, one, many))
		}
	}
	if t.events {
		say(true, t.New, "new", "new")
		say(true, t.AlreadyIn, "already in", "already in")
		say(false, t.Differing, "differs", "differ")
		say(false, t.Replaced, "replaced", "replaced")
		say(false, t.RepeatedIDs, "repeats an id", "repeat an id")
		say(false, t.Removed, "stored event removed", "stored events removed")
		return strings.Join(parts, ", ")
	}
	// In a real load the shards report created and skipped records, because only they account for rows in flight.
	overwrites := t.Updated+t.Unchanged > 0
	say(t.dryRun, t.ofDryRun(t.New), "new", "new")
	say(overwrites, t.Updated, "updated", "updated")
	say(overwrites, t.Unchanged, "unchanged", "unchanged")
	say(false, t.ofDryRun(t.Existing), "exists and stays as it is", "exist and stay as they are")
	say(false, t.ofDryRun(t.Missing), "names no contact", "name no contact")
	return strings.Join(parts, ", ")
}

func (t *Tally) ofDryRun(n int64) int64 {
	if t.dryRun {
		return n
	}
	return 0
}

// Notes returns what the answer says beside the numbers.
func (t *Tally) Notes() []string { return tabular.TextsOf(t.Notices()) }

// Notices is Notes as data.
func (t *Tally) Notices() []tabular.Notice {
	if t.RepeatedIDs == 0 {
		return t.notes
	}
	which := "some rows repeat"
	if t.firstRepeat != "" {
		which = t.firstRepeat + " repeats"
	}
	const consequence = "a contact has one event with each id, so such rows are left out"
	return slices.Concat(t.notes, tabular.NoticesOf(which+" the id of another row of the file; "+consequence))
}

func counted(n int64, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return phrase.Thousands(n) + " " + many
}
