package liveview

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/musterdb/muster/cluster/client"
	"github.com/musterdb/muster/query/calendar"
)

// addChange writes a line of WATCH CHANGES for people.
func (v *view) addChange(line *client.WatchLine) {
	if line.Progress {
		return
	}
	at := time.UnixMilli(v.Zone.Local(line.At.UnixMilli())).UTC().Format(time.DateTime)
	text := fmt.Sprintf("%s  %-7s  %s  %s", at, line.Change, line.Table, cmp.Or(line.Contact, "key "+line.Key))
	switch {
	case line.Into != "":
		text += "  into " + line.Into
	case len(line.Rows) > len("[]"):
		text += "  " + string(line.Rows[1:len(line.Rows)-1])
	case line.Time != "":
		text += "  at " + line.Time
	}
	fmt.Fprintln(&v.buffer, v.Style.Harmless(text, 0))
}

// beginCSVOfChanges is beginCSV for WATCH CHANGES.
func (v *view) beginCSVOfChanges() func(*client.WatchLine) {
	write := v.csvWriter()
	write([]string{"table", "change", "key", "contact", "time", "rows", "initial", "at", "position", "cause", "into"})
	return func(line *client.WatchLine) {
		if !line.Progress {
			at := calendar.FormatTimestamp(line.At.UnixMilli())
			write([]string{line.Table, line.Change, line.Key, line.Contact, line.Time, string(line.Rows), strconv.FormatBool(line.Initial), at, line.Position, line.Cause, line.Into})
		}
	}
}
