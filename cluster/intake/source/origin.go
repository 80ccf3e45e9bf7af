package source

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/storage/schema"
)

// Origin is the metadata of a record. A mapping reads it as _record.key, _record.time and _record.headers.NAME.
type Origin struct {
	Key    []byte // JSON, or nil
	Time   int64  // ms; 0 if it has none
	Header func(name string) (value []byte, found bool)
}

// The names that follow catalog.RecordPrefix.
const (
	originKey     = "key"
	originTime    = "time"
	originHeaders = "headers."
)

// originMember is the start of a record to which WithOrigin has added its metadata.
const originMember = `{"_record":{`

func isOfOrigin(key string) bool { return strings.HasPrefix(key, catalog.RecordPrefix) }

// originNames returns the distinct keys that refer to metadata, without their prefix.
func originNames(keys []string) (names []string) {
	for _, key := range keys {
		if name, ok := strings.CutPrefix(key, catalog.RecordPrefix); ok && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// checkOrigin refuses references to metadata that this kind of source does not have, or must not store.
func (s *Spec) checkOrigin(kind catalog.SourceKind) error {
	for _, name := range s.origin {
		isKey := name == originKey || strings.HasPrefix(name, originKey+".")
		header, isHeader := strings.CutPrefix(name, originHeaders)
		switch {
		case isKey && kind != catalog.Kafka:
			return diag.New(diag.Name, diag.Span{}, "a record that is posted has no key").WithHint("it has _record.time and _record.headers.NAME")
		case isHeader && kind == catalog.Webhook && strings.EqualFold(header, "authorization"):
			return diag.New(diag.Invalid, diag.Span{}, "the header Authorization has the source's key, which is not stored").WithHint("leave it out")
		case !isKey && !isHeader && name != originTime:
			return diag.New(diag.Name, diag.Span{}, "there is no %s%s", catalog.RecordPrefix, name).
				WithHint("a record has _record.key, _record.key.NAME, _record.time and _record.headers.NAME")
		}
	}
	return nil
}

// NamesKey says whether an expression reads the key of records.
func (s *Spec) NamesKey() bool {
	return slices.ContainsFunc(s.origin, func(name string) bool { return strings.HasPrefix(name, originKey) })
}

// WithOrigin inserts the metadata that the source's expressions read into a record, as its first member. So it is parked with the record. A
// record that has the member already, because it is sent again, is returned unchanged.
func (s *Spec) WithOrigin(record []byte, o Origin) []byte {
	if len(s.origin) == 0 || !isObject(record) || bytes.HasPrefix(record, []byte(originMember)) {
		return record
	}
	out := []byte(originMember)
	for i, name := range s.origin {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(out, quoteJSON(name)...)
		out = append(out, ':')
		out = append(out, o.value(name)...)
	}
	out = append(out, '}')
	members := bytes.TrimSpace(bytes.TrimSpace(record)[1:])
	if members[0] != '}' {
		out = append(out, ',')
	}
	return append(out, members...)
}

// withoutOrigin returns what follows the origin in a record, or all of one that has none.
func withoutOrigin(record []byte) []byte {
	if !bytes.HasPrefix(record, []byte(originMember)) {
		return record
	}
	at, _ := memberAt(record, strings.TrimSuffix(catalog.RecordPrefix, "."))
	return record[at.to:]
}

// value returns one item of the metadata as JSON, which is null if it is missing.
func (o *Origin) value(name string) []byte {
	if path, ok := strings.CutPrefix(name, originKey+"."); ok {
		if at, found := memberAt(o.Key, path); found {
			return at.of(o.Key)
		}
	}
	if header, ok := strings.CutPrefix(name, originHeaders); ok && o.Header != nil {
		if value, found := o.Header(header); found && value != nil && utf8.Valid(value) {
			return quoteJSON(string(value))
		}
	}
	switch {
	case name == originKey && isObject(o.Key): // as a string, or the reader would flatten it into several keys
		return quoteJSON(string(o.Key))
	case name == originKey && o.Key != nil:
		return o.Key
	case name == originTime && o.Time > 0:
		return quoteJSON(calendar.FormatTimestamp(o.Time))
	}
	return []byte("null")
}

// KeyRecord builds a record from the key of a Kafka record, so that the mapping can compute which contact or object a deletion means. A key
// that is a JSON object is used as the record. A scalar key is put under the one name that the mapping's id expression reads: that of the
// object's id if objects is true, and else that of the contact.
func (s *Spec) KeyRecord(o Origin, objects bool) []byte {
	if isObject(o.Key) {
		return s.WithOrigin(o.Key, o)
	}
	id := s.contact()
	if objects {
		id = s.assigned(schema.ObjectID)
	}
	keys := keysIn(id)
	// A mapping that reads _record.key needs no guess. Where a guess would be ambiguous the record stays empty, and the deletion is parked.
	namesKey := slices.ContainsFunc(keysIn(id, s.contact()), func(key string) bool { return strings.HasPrefix(key, catalog.RecordPrefix+originKey) })
	if o.Key == nil || namesKey || len(keys) != 1 || isOfOrigin(keys[0]) || s.isOfElement(keys[0]) {
		return s.WithOrigin([]byte("{}"), o)
	}
	return s.WithOrigin(slices.Concat([]byte("{"), quoteJSON(keys[0]), []byte(":"), o.Key, []byte("}")), o)
}
