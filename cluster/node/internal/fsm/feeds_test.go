package fsm

import (
	"bytes"
	"encoding/binary"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestAttachmentsAreReadWithCare(t *testing.T) {
	attached := func(name string, size, expired uint32) []byte {
		b, _ := binary.Append([]byte("MUSTATT1"), binary.LittleEndian, []uint32{1, 7, uint32(len(name)), size, expired})
		return append(b, name+"abc"...)
	}
	m := New(Config{})
	m.cfg.Live.Feed.Dir = t.TempDir()
	read := func(rest ...[]byte) (names string) {
		if _, err := m.readAttachments(bytes.NewReader(slices.Concat(rest...))); err != nil {
			return "error: " + err.Error()
		}
		entries, _ := os.ReadDir(feedDir(filepath.Join(m.cfg.Live.Feed.Dir, receivedDir), 7))
		for _, e := range entries {
			names += e.Name()
		}
		return "[" + names + "]"
	}
	whole := attached("old", 3, 0)
	for want, got := range map[string]string{
		"[new]":      read(whole, attached("new", 3, 0)),
		"[]":         read(attached("expired", 3, 1)),
		"is no name": read(attached("../up", 3, 0)),
		"claims":     read(attached("large", maxAttachedBytes+1, 0)),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
	for n := 1; n < len(whole); n++ {
		if got := read(whole[:n]); !strings.Contains(got, "unexpected EOF") {
			t.Errorf("%d of %d bytes: %s", n, len(whole), got)
		}
	}
}
