package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
)

// Filter selects entries.
type Filter struct {
	Who   string // empty: everybody's
	Limit int
}

// Read returns the newest entries that pass a filter, the newest first. A line that cannot be read is an entry that says so.
func (l *Log) Read(ctx context.Context, f Filter) ([]Entry, error) {
	_ = l.Flush() // the timer reports a failure; what was written can still be read
	var found []Entry
	for text, err := range l.store.newestFirst() {
		if err != nil {
			return nil, fmt.Errorf("read the audit log: %w", err)
		}
		for _, line := range slices.Backward(slices.Collect(bytes.Lines(text))) {
			if len(found) >= f.Limit || ctx.Err() != nil {
				return found, ctx.Err()
			}
			e, err := parse(line)
			if err != nil {
				e.Event = Event{Action: "damaged line"}
			}
			if err != nil || f.Who == "" || f.Who == e.Who {
				found = append(found, e)
			}
		}
	}
	return found, nil
}

func parse(line []byte) (e Entry, err error) {
	err = json.Unmarshal(line, &e)
	e.Hash = hashOf(line)
	return e, err
}

// Verify checks that each line of the log in a folder follows from the one before, and returns the first and the last entry. anchor, if
// not empty, is the hash of an entry that was noted elsewhere. Only an anchor can reveal that the end of the log was cut off or rewritten.
func Verify(dir, anchor string) (first, last Entry, err error) {
	paths, err := files(dir)
	if err != nil {
		return first, last, err
	}
	anchored := anchor == ""
	for _, path := range paths {
		text, err := wholeLines(path)
		if errors.Is(err, fs.ErrNotExist) && last.Hash == "" { // the server has just removed its oldest file
			continue
		}
		if err != nil {
			return first, last, err
		}
		for i, line := range slices.Collect(bytes.Lines(text)) {
			e, err := parse(line)
			switch {
			case err != nil:
				return first, last, fmt.Errorf("%s, line %d, is damaged: %w", path, i+1, err)
			// A file is named after its first entry, so the number is checked even for the first line of the log.
			case e.Number != firstOf(path)+uint64(i), last.Hash != "" && e.Previous != last.Hash:
				return first, last, fmt.Errorf("%s, line %d, does not follow from the line before: entries were changed, added or removed there", path, i+1)
			case last.Hash == "":
				first = e
			}
			last = e
			anchored = anchored || e.Hash == anchor || e.Previous == anchor
		}
	}
	switch {
	case last.Hash == "":
		err = fmt.Errorf("%s has no audit log", dir)
	case !anchored && first.Number > 1:
		err = fmt.Errorf("none of the entries %d to %d has the hash %s: the log was cut off or written anew, or the hash is of an older entry; "+
			"in that case check an archive that has the older files too", first.Number, last.Number, anchor)
	case !anchored:
		err = fmt.Errorf("none of the entries %d to %d has the hash %s: the log was cut off or written anew", first.Number, last.Number, anchor)
	}
	return first, last, err
}
