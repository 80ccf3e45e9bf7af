package liveview

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/cmd/internal/render"
)

const clearLine = "\r\x1b[K"

// What a terminal shows at most; the rest is counted.
const (
	shownMembers   = 20
	shownPerSecond = 100
)

// maxPadding bounds the width to which a long value stretches its column in later lines.
const maxPadding = 40

// table writes transitions for people. Later lines are unknown, so a column is as wide as its widest value so far.
type table struct {
	view   *view
	widths []int // of segment, contact and the fields

	listed, entered, left, hidden int64

	asOf   time.Time // zero until the watch has caught up
	now    func() time.Time
	second time.Time // since when shown counts
	shown  int
}

func newTable(v *view) *table {
	t := &table{view: v, widths: make([]int, 2+len(v.fields)), now: time.Now}
	for _, segment := range v.stmt.Segments() {
		t.widths[0] = max(t.widths[0], min(render.Width(segment.Name.Name), maxPadding))
	}
	return t
}

func (t *table) add(line *client.WatchLine) {
	if (line.Progress || !t.asOf.IsZero() && len(t.view.stalled) == 0) && line.At.After(t.asOf) {
		t.asOf = line.At
	}
	what, colour, count := "- left   ", render.Red, &t.left
	switch {
	case line.Progress:
		return
	case line.Initial:
		what, colour, count = "  member ", render.Dim, &t.listed
	case line.Entered():
		what, colour, count = "+ entered", render.Green, &t.entered
	}
	if *count++; t.tooMany(line) {
		t.hidden++
		return
	}
	text := t.fit(t.local(line.At, time.DateTime) + "  " + what + "  " + t.cells(line) + t.cause(line))
	fmt.Fprintln(&t.view.buffer, strings.Replace(text, what, t.view.Style.Paint(colour, what), 1))
}

func (t *table) tooMany(line *client.WatchLine) bool {
	if t.view.Width == nil {
		return false
	}
	if line.Initial {
		return t.listed > shownMembers
	}
	if now := t.now(); now.Sub(t.second) >= time.Second {
		t.second, t.shown = now, 0
	}
	t.shown++
	return t.shown > shownPerSecond
}

func (t *table) cells(line *client.WatchLine) string {
	cells := []string{line.Segment, cmp.Or(line.Contact, "(erased)")}
	for _, name := range t.view.fields {
		value := plain(line.Fields[name], "NULL")
		if why := line.FieldError(name); why != "" {
			value += " (" + why + ")"
		}
		cells = append(cells, name+": "+value)
	}
	for i := range cells[:len(cells)-1] {
		cells[i] = t.view.Style.Harmless(cells[i], 0)
		width := min(render.Width(cells[i]), maxPadding)
		t.widths[i] = max(t.widths[i], width)
		cells[i] += strings.Repeat(" ", t.widths[i]-width)
	}
	return strings.Join(cells, "  ")
}

// cause returns what follows the cells. It names the instant at which a transition was due only if that is a second or more earlier.
func (t *table) cause(line *client.WatchLine) string {
	if line.Cause == "" {
		return ""
	}
	text := "  (" + line.Cause
	if line.At.Sub(line.Due) >= time.Second {
		text += ", due " + t.local(line.Due, time.DateTime)
	}
	if line.Silent {
		text += ", silent"
	}
	return text + ")"
}

// fit makes a line harmless, and cuts it so that a terminal does not wrap it.
func (t *table) fit(text string) string {
	limit := 0
	if t.view.Width != nil {
		limit = max(t.view.Width()-1, 0)
	}
	return t.view.Style.Harmless(text, limit)
}

func (t *table) local(at time.Time, layout string) string {
	return time.UnixMilli(t.view.Zone.Local(at.UnixMilli())).UTC().Format(layout)
}

func (t *table) totals() string {
	text := fmt.Sprintf("%s entered, %s left", humanize.Comma(t.entered), humanize.Comma(t.left))
	if t.view.stmt.Start {
		text = render.Counted(t.listed+t.entered-t.left, "member") + ", " + text
	}
	if t.asOf.IsZero() {
		text += " so far"
	} else {
		text += " as of " + t.local(t.asOf, time.TimeOnly)
	}
	if t.hidden > 0 {
		text += fmt.Sprintf(" (%s not shown)", humanize.Comma(t.hidden))
	}
	return text
}
