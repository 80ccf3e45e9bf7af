package schema

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// VersionID names this definition of the segment. A replacement has another one, and so has a segment that is created under the name of
// a dropped one. A new name and changes of members do not affect it.
//
// It is derived from what the catalog stores, so all nodes agree on it, also for segments of earlier releases. Clients hold it across
// upgrades, so the derivation must stay. It begins with a letter, and so cannot be taken for a number.
func (s *Segment) VersionID() string {
	h := sha256.New()
	// Created alone would not do: two definitions can be stored in one millisecond.
	_, _ = fmt.Fprintf(h, "%d %d %d %t %d", s.ID, s.Created, cmp.Or(s.FirstAttr, s.Attr), s.Live(), s.Refresh)
	// Attr is never reused, so it identifies a static segment. Its text is left out, because masks hide that from callers who may
	// still replace the segment.
	if !s.Static() {
		_, _ = fmt.Fprintf(h, " %d:%s", len(s.Text), s.Text)
	}
	for _, p := range s.Parts {
		_, _ = fmt.Fprintf(h, " %d:%s %d:%s", len(p.Name), p.Name, len(p.Text), p.Text)
	}
	return "v" + hex.EncodeToString(h.Sum(nil)[:8])
}
