package catalog

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"iter"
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
	// Inherited has, by the name of an attribute, the tags of the names that it had before. A value is suppressed under all of them, so
	// that it stays so in a backup from before a rename.
	Inherited map[string][]uint32 `json:"inherited,omitempty"`
	// Tags is Inherited before versionOfIdentity, with one tag for each attribute that was renamed while it had suppressed values.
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
	if s := c.st.Suppressions[base]; s != nil && s.Key != "" { // without a key it has only recorded renames
		return s
	}
	return nil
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

// tagsOf yields the tags under which the values of an attribute may be suppressed.
func (s *Suppressions) tagsOf(attribute string) iter.Seq[uint32] {
	return func(yield func(uint32) bool) {
		if !yield(uint32(xxh3.HashString(attribute))) {
			return
		}
		if tag, renamed := s.Tags[attribute]; renamed && !yield(tag) {
			return
		}
		for _, tag := range s.Inherited[attribute] {
			if !yield(tag) {
				return
			}
		}
	}
}

// AllHashes returns the Hash of a value under each name that its attribute has had.
func (s *Suppressions) AllHashes(attribute string, value []byte) (hashes []SuppressedHash) {
	for tag := range s.tagsOf(attribute) {
		hashes = append(hashes, s.hashUnder(tag, attribute, value))
	}
	return hashes
}

// Hash returns the hash of a value of an attribute, or of an id. Ids count as they are. Other values count without the blanks
// around them and in lower case, as addresses do.
func (s *Suppressions) Hash(attribute string, value []byte) SuppressedHash {
	return s.hashUnder(s.tagOf(attribute), attribute, value)
}

func (s *Suppressions) hashUnder(tag uint32, attribute string, value []byte) (h SuppressedHash) {
	if attribute != "id" {
		value = bytes.ToLower(bytes.Trim(value, " \t\r\n\u00a0\u200b\ufeff"))
	}
	binary.BigEndian.PutUint32(h[:], tag)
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
	for tag := range s.tagsOf(attribute) {
		if s.hasTag(tag) {
			return true
		}
	}
	return false
}

func (s *Suppressions) hasTag(tag uint32) bool {
	_, found := s.search(binary.BigEndian.AppendUint32(nil, tag))
	return found
}

// Has says whether a value of an attribute, or an id, is suppressed.
func (s *Suppressions) Has(attribute string, value []byte) bool {
	if s.Len() == 0 {
		return false
	}
	for tag := range s.tagsOf(attribute) {
		hash := s.hashUnder(tag, attribute, value)
		if _, found := s.search(hash[:]); found {
			return true
		}
	}
	return false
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
		next.Key = cmp.Or(now.Key, ch.Key)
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
	for _, before := range now.Attrs {
		after, stays := next.AttrByID(before.ID)
		if !stays || after.Name == before.Name {
			continue
		}
		s := *cmp.Or(c.st.Suppressions[now.Base], &Suppressions{})
		switch {
		case c.st.Cluster >= versionOfIdentity:
			// The new name keeps its own tags too: a dropped attribute may have left suppressions under it.
			tags := slices.AppendSeq(slices.Clone(s.Inherited[after.Name]), s.tagsOf(before.Name))
			slices.Sort(tags)
			s.Inherited = withEntry(s.Inherited, after.Name, slices.Compact(tags))
		case s.hasTag(s.tagOf(before.Name)):
			s.Tags = withEntry(s.Tags, after.Name, s.tagOf(before.Name))
		default:
			continue
		}
		c.st.Suppressions = withEntry(c.st.Suppressions, now.Base, &s)
	}
}

// withEntry returns a copy of a map, which may be nil, with one entry set.
func withEntry[K comparable, V any](m map[K]V, key K, value V) map[K]V {
	copied := make(map[K]V, len(m)+1)
	maps.Copy(copied, m)
	copied[key] = value
	return copied
}
