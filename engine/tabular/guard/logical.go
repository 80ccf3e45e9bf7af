package guard

import "bytes"

// The fields of the footer that lead to a column's logical type (parquet.thrift: FileMetaData, SchemaElement).
const (
	footerElements     = 2
	elementLogicalType = 10
)

// knownLogical are the logical types that the library knows, by their field in LogicalType: STRING to TIMESTAMP, and
// INTEGER to FLOAT16.
const knownLogical = 1<<1 | 1<<2 | 1<<3 | 1<<4 | 1<<5 | 1<<6 | 1<<7 | 1<<8 | 1<<10 | 1<<11 | 1<<12 | 1<<13 | 1<<14 | 1<<15

// PlainTypes strips logical types that are newer than the library from a Parquet footer, since the library would reject the
// file. Those columns are then read by physical type. Any other footer is returned unchanged.
func PlainTypes(footer []byte) []byte {
	t := &thrift{b: footer}
	var kept [][]byte
	from := 0
	t.fields(func(id int, kind byte, _ int) {
		if id != footerElements || kind != thriftList {
			t.field(kind)
			return
		}
		n := uint64(t.byte() >> 4)
		if n == 15 {
			n = t.varint()
		}
		for ; n > 0 && !t.bad; n-- {
			t.fields(func(id int, kind byte, start int) {
				if id != elementLogicalType || kind != thriftStruct {
					t.field(kind)
					return
				}
				// It can be removed only as the last field, because field ids are delta-encoded.
				if !t.knownLogical() && t.at < len(footer) && footer[t.at] == 0 {
					kept, from = append(kept, footer[from:start]), t.at
				}
			})
		}
	})
	if t.bad || from == 0 {
		return footer
	}
	out := bytes.Join(append(kept, footer[from:]), nil)
	if check := (&thrift{b: out}); check.isStructure() {
		return out
	}
	return footer
}

// isStructure says whether the bytes are a struct whose lengths are all true.
func (t *thrift) isStructure() bool {
	t.structure(0, nil)
	return !t.bad
}

// knownLogical skips a LogicalType and says whether the library knows it.
func (t *thrift) knownLogical() (known bool) {
	t.fields(func(id int, kind byte, _ int) {
		known = id > 0 && id < 16 && knownLogical>>id&1 == 1
		t.field(kind)
	})
	return known
}

// fields calls each for every field of a struct, with the place at which it begins. each skips its value.
func (t *thrift) fields(each func(id int, kind byte, start int)) {
	for id := 0; !t.bad; {
		start := t.at
		head := t.byte()
		if head == 0 || t.bad {
			return
		}
		if delta := int(head >> 4); delta != 0 {
			id += delta
		} else {
			id = int(zigzag(t.varint()))
		}
		each(id, head&15, start)
	}
}

// field skips the value of a field; a BOOL has it in its type.
func (t *thrift) field(kind byte) {
	if kind != thriftTrue && kind != thriftFalse {
		t.value(kind, 0)
	}
}
