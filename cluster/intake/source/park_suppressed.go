package source

import (
	"context"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/storage/schema"
)

// A suppression forbids storing an id or a value, such as the e-mail address of an erased person. Shards enforce it column by column. A
// parked message is raw text without columns, so all its scalars are compared with the suppressed values, whatever their keys are.

// writtenRow describes a row that is written although its message is also parked.
type writtenRow struct {
	id        uint64 // its deduplication id
	ofContact bool   // it has attributes, and is no event
}

// noteWritten keeps the first row of a message that is to be parked.
func (p *rowPlanner) noteWritten(r *Row, id uint64) {
	if _, noted := p.written[r.Message]; noted || p.reasons[r.Message] == "" {
		return
	}
	if p.written == nil {
		p.written = map[int]writtenRow{}
	}
	p.written[r.Message] = writtenRow{id, r.Target == bind.ContactsTable}
}

// dropSuppressed removes the messages whose contact id is suppressed, and those that contain a suppressed value, unless their contact
// already has that value.
func (w *Writer) dropSuppressed(ctx context.Context, src *catalog.Source, base *schema.Schema, parked []Parked) (kept []Parked, _ error) {
	suppressions := w.node.Catalog().Suppressions(base.Base)
	if suppressions.Len() == 0 {
		return parked, nil
	}
	withValue := make([]bool, len(parked))
	for _, attr := range base.Attrs {
		if attr.ID == schema.AttrIDOf || !suppressions.Covers(attr.Name) {
			continue
		}
		// Collect each suppressed value in each message, as three parallel slices.
		var messages []int
		var contacts, values []string
		for i, p := range parked {
			found := slices.DeleteFunc(scalarsIn(truncate(p.Message, p.maxBytes())), func(v string) bool { return !suppressions.Has(attr.Name, []byte(v)) })
			for _, value := range slices.Compact(found) {
				messages = append(messages, i)
				contacts = append(contacts, p.storageKey(src).contact)
				values = append(values, value)
			}
		}
		// A contact that has the value already may keep getting messages with it.
		has, err := w.node.HaveSuppressed(ctx, base, attr, contacts, values)
		if err != nil {
			return nil, err
		}
		for k, i := range messages {
			withValue[i] = withValue[i] || !has[k]
		}
	}
	var counts Counts
	for i, p := range parked {
		withID := suppressions.Has("id", []byte(p.Contact))
		// If the message is also written as a row, the shard counts it as suppressed. Do not count it twice.
		countedAsRow := p.hasTraits || withID && src.Kind == catalog.Tracking
		switch {
		case !withID && !withValue[i]:
			kept = append(kept, p)
		case !countedAsRow:
			counts.Suppressed++
		}
	}
	w.Meter(src).add(counts)
	return kept, nil
}

var jsonScalar = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|-?\d[\d.]*`)

// scalarsIn returns the strings and numbers in a JSON text, which may be malformed. It also searches JSON that is nested in a string, as in
// the envelope of SNS.
func scalarsIn(message string) (scalars []string) {
	for pending := []string{message}; len(pending) > 0; pending = pending[1:] {
		for _, token := range jsonScalar.FindAllString(pending[0], -1) {
			text := strings.Trim(token, `"`)
			if strings.Contains(token, `\`) && json.Unmarshal([]byte(token), &text) == nil && strings.Contains(text, `"`) {
				pending = append(pending, text)
			}
			scalars = append(scalars, text)
		}
	}
	return scalars
}
