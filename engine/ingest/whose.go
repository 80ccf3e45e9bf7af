package ingest

import (
	"context"
	"fmt"
	"strings"

	"github.com/musterdb/muster/engine/scalar"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/storage/change"
	"github.com/musterdb/muster/storage/schema"
)

// Match is the result of looking up a contact by attribute. The zero Match means not found.
type Match struct {
	ID      string `json:"id,omitempty"`
	Several bool   `json:"several,omitempty"` // contacts have the value; ID is empty
	// ErasedAt is set if ID is that of a new contact, and somebody with this address was erased. It is that time, in ms.
	ErasedAt int64 `json:"erased_at,omitempty"`
	// Former has those who have had the value, if no contact has it now. ID is then empty, or that of a new contact.
	Former []FormerHolder `json:"former,omitempty"`
}

// IsNobody says whether no contact has the value now, and no new one was named for it.
func (m *Match) IsNobody() bool { return m.ID == "" && !m.Several }

// Find looks up a contact for each value of the BY attribute. An empty value matches none. more hints that further batches will
// follow.
type Find func(ctx context.Context, values []string, more bool) ([]Match, error)

// match finds the contacts of a batch, once however often it is mapped.
func (im *Import) match(ctx context.Context, b *tabular.Batch) (err error) {
	m := im.decision.mapper
	if m.plan.By != "" && im.matches == nil {
		im.matches, err = im.cfg.Find(ctx, m.lookupKeys(b), b.Full)
		if err == nil && len(im.matches) != b.Rows {
			err = fmt.Errorf("contacts were sought for %d rows, and the answer is about %d", b.Rows, len(im.matches))
		}
	}
	m.matches = im.matches
	return err
}

// lookupKeys returns each row's lookup key, or "" if the row is filtered out or its key is invalid.
func (m *Mapper) lookupKeys(b *tabular.Batch) []string {
	t := &mappedBatch{m: m, b: b, bad: map[int]badCell{}}
	t.filter()
	t.ids = t.optional(m.id)
	if !m.exactIDs {
		t.normaliseIDs()
	}
	t.checkIDs(m.id, t.ids)
	values := make([]string, b.Rows)
	for i := range values {
		if _, bad := t.bad[i]; !bad {
			values[i] = string(t.ids.Text(i))
		}
	}
	return values
}

const (
	noContactHas        = "no contact has "
	severalContactsHave = "several contacts have "
)

// FoundSeveralContacts reports whether reason is that of a row whose value of BY more than one contact has.
func FoundSeveralContacts(reason string) bool { return strings.Contains(reason, severalContactsHave) }

// FoundNoContact reports whether reason is that of a row whose value of BY no contact has.
func FoundNoContact(reason string) bool { return strings.Contains(reason, noContactHas) }

// takeMatches replaces lookup keys with contact ids, and rejects the rows without a unique match.
func (t *mappedBatch) takeMatches() {
	var ids change.Strings
	for i, m := range t.m.matches {
		if len(m.Former) > 0 {
			m = t.byFormerAddress(i, m)
		}
		ids.AppendString(m.ID)
		if _, bad := t.bad[i]; bad || m.ID != "" {
			continue
		}
		who, cause := noContactHas, &tabular.Cause{Code: tabular.CauseNoContact, Value: string(t.ids.Text(i))}
		if m.Several {
			who, cause.Code = severalContactsHave, tabular.CauseSeveralContacts
		}
		reason := who + t.keyLabel(t.m.id) + " " + scalar.Quote(string(t.ids.Text(i)))
		if t.m.plan.CreateMissing && !m.Several {
			reason += ", and none can be made of it: it is no address"
		}
		t.rejectFor(cause, i, t.columnOf(t.m.id), reason)
	}
	t.ids.Texts = ids
}

// applyWriteMode applies only_empty, skip_empty and add_to_sets to a column's operations. isBy marks the BY attribute.
func (t *mappedBatch) applyWriteMode(c *change.Column, isBy bool) {
	p := t.m.plan
	adds := p.AddToSets && c.Type.Kind == schema.KindSet
	fills := p.OnlyEmpty || isBy && p.FillsBy
	if !adds && !fills && !p.SkipEmpty {
		return
	}
	ops := make([]change.Op, t.b.Rows)
	for i := range ops {
		switch {
		case c.Op(i) != change.OpSet, p.SkipEmpty && isEmpty(c.Value(i)):
			ops[i] = change.OpSkip
		case adds:
			ops[i] = change.OpAdd
		case fills:
			ops[i] = change.OpFill
		default:
			ops[i] = change.OpSet
		}
	}
	c.Ops = ops
}

// skipEmptyCells is for the option keep_opt_outs, under which an empty cell is no answer. The server judges the others.
func (t *mappedBatch) skipEmptyCells(c *change.Column) {
	ops := make([]change.Op, t.b.Rows)
	for i := range ops {
		ops[i] = c.Op(i)
		if ops[i] == change.OpNull || isEmpty(c.Value(i)) {
			ops[i] = change.OpSkip
		}
	}
	c.Ops = ops
}

func isEmpty(v schema.Value) bool {
	return v.Kind == schema.KindText && strings.TrimSpace(v.S) == "" || v.Kind == schema.KindSet && len(v.Set) == 0
}

// erasedAddresses returns Result.ErasedAddresses.
func (t *mappedBatch) erasedAddresses() (byID map[string]int64) {
	for _, m := range t.m.matches {
		if m.ErasedAt == 0 {
			continue
		}
		if byID == nil {
			byID = map[string]int64{}
		}
		byID[m.ID] = m.ErasedAt
	}
	return byID
}

// SoughtValues returns the value by which each row of Part has found its contact. The mapping must have BY.
func (r *Result) SoughtValues(b *tabular.Batch) []string {
	values := make([]string, 0, r.Rows)
	for _, i := range r.Kept(b) {
		values = append(values, string(r.Sought.Text(i)))
	}
	return values
}
