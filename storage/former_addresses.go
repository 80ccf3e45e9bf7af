package storage

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/zeebo/xxh3"

	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/column"
	"github.com/musterdb/muster/storage/schema"
)

// A shard remembers the addresses that each contact has had before, so that a late row still finds its person. They are a hidden column
// beside the attribute. So they are written in the same step as the new address, and pins, images, restores and erasures need no rule
// of their own.
//
// No attribute is declared to hold addresses, since the correction may come before the first channel or source. Nothing follows from an
// entry unless somebody looks for contacts by that attribute.

const (
	maxFormerAddresses = 16 // of a contact in one attribute; the oldest go first
	maxAddressBytes    = 254
)

// FormerAddressesColumn returns the id of the TEXT column with an attribute's change.EncodeFormerAddresses.
func FormerAddressesColumn(attr schema.AttrID) schema.AttrID { return attr | formerAddressesColumn }

// FormerAddresses returns those of the contact in a row, the oldest first.
func (v *View) FormerAddresses(attr schema.AttrID, row uint32) []change.FormerAddress {
	var buf column.TextBuffer
	all := change.DecodeFormerAddresses(textAt(v.AttrChunks(attr|formerAddressesColumn), &buf, row))
	for i := range all {
		all[i].Attr = attr
	}
	return all
}

// IsRememberedAddress says whether a value of an attribute is remembered when it is replaced. Digits without a plus may be any number, so
// they count only in a PERSONAL attribute.
func IsRememberedAddress(text []byte, isPersonal bool) bool {
	const minDigits = 6
	if len(text) > maxAddressBytes {
		return false
	}
	if at := bytes.IndexByte(text, '@'); at >= 0 {
		return at > 0 && bytes.IndexByte(text[at:], '.') > 0 && !bytes.ContainsAny(bytes.Trim(text, valueBlanks), " \t\r\n")
	}
	if len(text) < minDigits || !isPersonal && text[0] != '+' {
		return false
	}
	digits := 0
	for _, c := range text {
		if c >= '0' && c <= '9' {
			digits++
		} else if !strings.Contains("+ .-/()", string(c)) {
			return false
		}
	}
	return digits >= minDigits
}

func sameAddress(a, b string) bool {
	return strings.EqualFold(strings.Trim(a, valueBlanks), strings.Trim(b, valueBlanks))
}

// ClearedAddress returns what stays of an address when its attribute is set to null. It lets a repeated event be recognised after the
// address has gone to another contact. The result is stored.
func ClearedAddress(address string) string {
	return change.ClearedPrefix + strconv.FormatUint(xxh3.HashString(strings.ToLower(strings.Trim(address, valueBlanks))), 16)
}

// addressAtStake is an address that a step may replace.
type addressAtStake struct {
	row uint32
	change.FormerAddress
}

// addressesAtStake must be called before the step stores its columns. It includes those that the step brings from a merge.
func (st *upsertStep) addressesAtStake(s *Shard) (all []addressAtStake) {
	for _, row := range st.rows {
		for _, inherited := range st.messages.FormerAddresses {
			all = append(all, addressAtStake{row, inherited})
		}
	}
	if !st.notesAddresses || len(st.created) == len(st.rows) {
		return all
	}
	var buf column.TextBuffer
	for k := range st.cols {
		u := &st.cols[k]
		if u.src.Type.Kind != schema.KindText || u.attr&hiddenColumn != 0 {
			continue
		}
		attr, _ := s.schema.AttrByID(u.attr)
		chunks := s.AttrChunks(u.attr)
		for i, row := range st.rows {
			op := u.src.Op(i)
			if op != change.OpSet && op != change.OpNull {
				continue
			}
			stored := textAt(chunks, &buf, row)
			if op == change.OpSet && bytes.Equal(stored, u.src.Text(i)) || !IsRememberedAddress(stored, attr.Personal) {
				continue
			}
			until := st.stamp
			if st.messages.Times != nil {
				until = min(until, st.messages.Times[i])
			}
			all = append(all, addressAtStake{row, change.FormerAddress{Attr: u.attr, Address: string(stored), Until: until}})
		}
	}
	return all
}

// noteFormerAddresses remembers those of some addresses that their contacts do not have now. Whoever clears an address wants the contact
// to have none, so only hashes stay of it and of the earlier ones.
func (s *Shard) noteFormerAddresses(atStake []addressAtStake) {
	var w writer
	var buf column.TextBuffer
	for _, a := range atStake {
		attr, exists := s.schema.AttrByID(a.Attr)
		present := string(textAt(s.AttrChunks(a.Attr), &buf, a.row))
		if !exists || attr.Type.Kind != schema.KindText || sameAddress(present, a.Address) {
			continue
		}
		all := withFormerAddress(s.FormerAddresses(a.Attr, a.row), a.FormerAddress, present)
		if present == "" {
			clearAddresses(all, a.Until)
		}
		if id := a.Attr | formerAddressesColumn; w.col == nil || w.col.id != id {
			w.leave()
			w = s.formerAddressesWriter(id)
		}
		c, at := w.at(a.row)
		c.SetText(at, change.EncodeFormerAddresses(all))
	}
	w.leave()
}

// clearAddresses replaces addresses by their hashes at an instant in ms.
func clearAddresses(all []change.FormerAddress, at int64) {
	for i, a := range all {
		if !a.IsCleared() {
			all[i] = change.FormerAddress{Address: ClearedAddress(a.Address), Until: min(a.Until, at)}
		}
	}
}

func (s *Shard) formerAddressesWriter(id schema.AttrID) writer {
	dict := s.Dict(id)
	if dict == nil {
		dict = column.NewDict(s.arena)
	}
	dict.SetRows(s.alive)
	return writer{s: s, col: s.column(id, textType, dict), c: -1}
}

// withFormerAddress returns what a column holds once an address is added. Each address stands once, with its latest Until.
func withFormerAddress(all []change.FormerAddress, added change.FormerAddress, present string) []change.FormerAddress {
	for _, known := range all {
		if sameAddress(known.Address, added.Address) && known.Until > added.Until {
			added = known
		}
	}
	all = slices.DeleteFunc(all, func(known change.FormerAddress) bool {
		return sameAddress(known.Address, added.Address) || sameAddress(known.Address, present)
	})
	all = append(all, added)
	for i := range all {
		all[i].Attr = 0
	}
	return all[max(0, len(all)-maxFormerAddresses):]
}

// FormerAddressIndex finds the contacts of a shard that have had an address in an attribute.
type FormerAddressIndex struct{ ValueIndex }

// NewFormerAddressIndex returns an empty index.
func NewFormerAddressIndex(attr schema.AttrID) *FormerAddressIndex {
	x := &FormerAddressIndex{*NewValueIndex(attr)}
	x.RowIndex = *NewRowIndex([]schema.AttrID{attr | formerAddressesColumn}, func(dst []uint32, v *View, row uint32) []uint32 {
		for _, a := range v.FormerAddresses(attr, row) {
			dst = append(dst, x.hash([]byte(a.Address)))
		}
		return dst
	})
	return x
}

// Find is ValueIndex.Find for former addresses.
func (x *FormerAddressIndex) Find(v *View, address string, each func(row uint32, a change.FormerAddress)) (complete bool) {
	return x.Candidates(x.hash([]byte(address)), func(row uint32) {
		for _, a := range v.FormerAddresses(x.attr, row) {
			if sameAddress(a.Address, address) {
				each(row, a)
			}
		}
	})
}
