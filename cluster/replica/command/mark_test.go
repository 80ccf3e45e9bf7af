package command

import (
	"errors"
	"testing"
)

func TestMarks(t *testing.T) {
	for mark := range MarkStateHash + 1 {
		entry, _ := (&Command{Payload: mark.Payload()}).Append(nil)
		other, _ := (&Command{Kind: 1, Payload: mark.Payload()}).Append(nil)
		if got, err := DecodeMark(mark.Payload()); got != mark || err != nil || PeekMark(entry) != mark || PeekMark(other) != MarkPlain {
			t.Errorf("mark %d: %d, %v; peeked %d, in another kind %d", mark, got, err, PeekMark(entry), PeekMark(other))
		}
	}
	for _, payload := range [][]byte{{byte(MarkStateHash + 1)}, {1, 0}} {
		if _, err := DecodeMark(payload); !errors.Is(err, ErrVersion) {
			t.Errorf("%v: %v", payload, err)
		}
	}
}

func TestPeekCommitIndex(t *testing.T) {
	c := Command{Kind: 1, CommitIndex: 42}
	one, _ := c.Append(nil)
	list, _ := AppendList(nil, []Command{c, c})
	for _, entry := range [][]byte{one, list} {
		if got := PeekCommitIndex(entry); got != 42 {
			t.Errorf("version %d: %d", entry[0], got)
		}
		for n := range headerSize {
			if got := PeekCommitIndex(entry[:n]); got != 0 {
				t.Errorf("version %d, %d bytes: %d", entry[0], n, got)
			}
		}
		if entry[0] = ListVersion + 1; PeekCommitIndex(entry) != 0 {
			t.Error("an unknown format is believed")
		}
	}
}
