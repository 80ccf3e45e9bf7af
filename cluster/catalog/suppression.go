package catalog

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"sort"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// OpChangeSuppressions adds values to those that a base refuses, or lifts some.
const OpChangeSuppressions Op = "change_suppressions"

// SuppressedHash stands for a suppressed value: the tag of its attribute, and a keyed hash of the value. It does not show the
// value, but who has the key can test a guess. The catalog and the ledgers of backups hold such hashes, so the way to compute
// them must never change.
type SuppressedHash [16]byte

// tagBytes is how many of the first bytes of a SuppressedHash are the tag.
const tagBytes = 4

// Suppressions are the ids and the values of attributes that no write may bring into a base. One that was handed out is never
// changed, only replaced. Its methods take nil for one without any.
type Suppressions struct {
	Key    string `json:"key"`              // of the hashes; it is set once
	Hashes []byte `json:"hashes,omitempty"` // each SuppressedHash, ascending
	// Tags has the tags of attributes that were renamed while they had suppressed values. Those of the others follow from their names.
	Tags map[string]uint32 `json:"tags,omitempty"`
}

// SuppressionChange is one change of the suppressions of the command's base.
type SuppressionChange struct {
	Key  string `json:"key,omitempty"` // for a base that has none yet
	Add  []byte `json:"add,omitempty"` // hashes, one behind the other
	Lift []byte `json:"lift,omitempty"`
}

// Suppressions returns those of a base, or nil if it never had any.
func (c *Catalog) Suppressions(base schema.BaseID) *Suppressions {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.st.Suppressions[base]
}

// Len returns how many values are suppressed.
func (s *Suppressions) Len() int {
	if s == nil {
		return 0
	}
	return len(s.Hashes) / len(SuppressedHash{})
}

func (s *Suppressions) tagOf(attribute string) uint32 {
	if tag, renamed := s.Tags[attribute]; renamed {
		return tag
	}
	return uint32(xxh3.HashString(attribute))
}

// Hash returns the hash of a value of an attribute, or of an id. Ids count as they are. Other values count without the blanks
// around them and in lower case, as addresses do.
func (s *Suppressions) Hash(attribute string, value []byte) (h SuppressedHash) {
	if attribute != "id" {
		value = bytes.ToLower(bytes.Trim(value, " \t\r\n\u00a0\u200b\ufeff"))
	}
	binary.BigEndian.PutUint32(h[:], s.tagOf(attribute))
	var buf [128]byte
	text := append(buf[:0], s.Key...)
	text = append(text, h[:tagBytes]...)
	sum := sha256.Sum256(append(text, value...))
	copy(h[tagBytes:], sum[:])
	return h
}

// search returns the offset of the first hash that is not below a prefix, and whether it begins with that.
func (s *Suppressions) search(prefix []byte) (offset int, found bool) {
	const size = len(SuppressedHash{})
	offset = size * sort.Search(s.Len(), func(i int) bool { return bytes.Compare(s.Hashes[i*size:][:size], prefix) >= 0 })
	return offset, bytes.HasPrefix(s.Hashes[offset:], prefix)
}

// Covers says whether some value of an attribute is suppressed.
func (s *Suppressions) Covers(attribute string) bool {
	if s.Len() == 0 {
		return false
	}
	_, found := s.search(binary.BigEndian.AppendUint32(nil, s.tagOf(attribute)))
	return found
}

// Has says whether a value of an attribute, or an id, is suppressed.
func (s *Suppressions) Has(attribute string, value []byte) bool {
	if s.Len() == 0 {
		return false
	}
	hash := s.Hash(attribute, value)
	_, found := s.search(hash[:])
	return found
}

func (c *Catalog) changeSuppressions(in *Command) error {
	const size = len(SuppressedHash{})
	ch := in.Suppression
	if c.baseByID(in.Base) == nil {
		return c.noBase(in.Name)
	}
	if ch == nil || len(ch.Add)%size != 0 || len(ch.Lift)%size != 0 {
		return diag.New(diag.Internal, diag.Span{}, "the operation %q needs hashes", in.Op)
	}
	next := Suppressions{Key: ch.Key}
	if now := c.st.Suppressions[in.Base]; now != nil {
		next = *now
		next.Hashes = slices.Clone(now.Hashes)
	}
	for hash := range slices.Chunk(ch.Add, size) {
		if at, found := next.search(hash); !found {
			next.Hashes = slices.Insert(next.Hashes, at, hash...)
		}
	}
	for hash := range slices.Chunk(ch.Lift, size) {
		if at, found := next.search(hash); found {
			next.Hashes = slices.Delete(next.Hashes, at, at+size)
		}
	}
	if c.st.Suppressions == nil {
		c.st.Suppressions = map[schema.BaseID]*Suppressions{}
	}
	c.st.Suppressions[in.Base] = &next
	return nil
}

// keepSuppressions lets suppressed values follow an attribute that a new schema renames.
func (c *Catalog) keepSuppressions(now, next *schema.Schema) {
	s := c.st.Suppressions[now.Base]
	if s.Len() == 0 {
		return
	}
	for _, before := range now.Attrs {
		after, stays := next.AttrByID(before.ID)
		if !stays || after.Name == before.Name || !s.Covers(before.Name) {
			continue
		}
		renamed := *s
		renamed.Tags = map[string]uint32{}
		maps.Copy(renamed.Tags, s.Tags)
		renamed.Tags[after.Name] = s.tagOf(before.Name)
		s = &renamed
	}
	c.st.Suppressions[now.Base] = s
}
