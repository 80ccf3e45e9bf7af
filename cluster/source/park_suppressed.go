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

// A parked message is kept as it came, and what did not fit has no columns to check. So it is searched for suppressed values, whatever
// their keys are and whatever a list would make of them.

// writtenRow is a row that is written of a message which is also parked.
type writtenRow struct {
	id        uint64 // by which its repetition is known
	ofContact bool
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

// notSuppressed leaves out the messages with a suppressed id, or with a suppressed value that their contact does not have. It counts
// those of which no row is counted.
func (w *Writer) dropSuppressed(ctx context.Context, src *catalog.Source, base *schema.Schema, parked []Parked) (kept []Parked, _ error) {
	suppressions := w.node.Catalog().Suppressions(base.Base)
	if suppressions.Len() == 0 {
		return parked, nil
	}
	withValue := make([]bool, len(parked))
	for _, attr := range base.Attrs {
		if attr.ID == schema.AttrIDOf || attr.Type.Kind != schema.KindText || !suppressions.Covers(attr.Name) {
			continue
		}
		var messages []int
		var contacts, values []string
		for i, p := range parked {
			found := slices.DeleteFunc(scalarsIn(truncate(p.Message, maxParkedBytes)), func(v string) bool { return !suppressions.Has(attr.Name, []byte(v)) })
			for _, value := range slices.Compact(found) {
				messages = append(messages, i)
				contacts = append(contacts, p.storageKey(src).contact)
				values = append(values, value)
			}
		}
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

// scalarsIn returns the texts and numbers of JSON, which may be broken, and those of JSON within a text, as an envelope has it.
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
