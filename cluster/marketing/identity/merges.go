package identity

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/storage/change"
)

// Merge is the record of a contact that was merged into another. All times are in ms.
type Merge struct {
	Into string `json:"-"`
	At   int64  `json:"at"` // restores read it too
	// Redirects says that the messages of sources from before At go to the target. It is false for a changed primary key: the topic has
	// delivered all records of the old row, and any further one is about a new row, however old its time is.
	Redirects bool `json:"-"`
	// LastEvent is the time of the newest event that the merge has moved or a COPY has redirected, which may lie after At.
	LastEvent int64 `json:"last_event,omitempty"`
	// Overruled has the write times of those of the source's attributes that were newer than the target's, and lost all the same. A
	// message that is no newer must not win now. It is nil for a merge before data format 14, of which that is not known.
	Overruled map[string]int64 `json:"overruled"`
	// Earlier is At of the merge before, if another person had the same id.
	Earlier int64 `json:"earlier,omitempty"`
}

// mergeOf decodes the row of a former id, a visitor or a lead.
func mergeOf(a row) Merge {
	m := Merge{Into: a.owner, At: a.linked, Redirects: a.linked != 0}
	if IsAnonymous(a.id) {
		m.Into = cmp.Or(a.mergeTarget, a.owner)
	}
	_ = json.Unmarshal([]byte(a.detail), &m) // logins and older merges have no detail
	return m
}

func (m *Merge) row(id string) row {
	detail, _ := json.Marshal(m) // it has only numbers and texts
	a := row{id: id, owner: m.Into, detail: string(detail)}
	if m.Redirects {
		a.linked = m.At
	}
	return a
}

// absorb adds what another merge of the same person has overruled.
func (m *Merge) absorb(other Merge) {
	if m.Overruled == nil {
		return
	}
	for name, written := range other.Overruled {
		m.Overruled[name] = max(m.Overruled[name], written)
	}
}

func earlierID(id string, mergedAt int64) string {
	return earlierPrefix + digest("%d/%s", mergedAt, id)
}

// RecordMerge records that a contact is merged now. It must be called when the target has all of it, before it is deleted.
func (r Registry) RecordMerge(ctx context.Context, from string, m Merge) error {
	system, err := r.writableSystemBase(ctx)
	if err != nil || isReserved(from) {
		return err
	}
	if IsAnonymous(from) {
		return r.write(ctx, system, node.Batch{}, linkOf(from, m.Into))
	}
	rows, err := r.readRows(ctx, system, []string{from})
	if err != nil {
		return err
	}
	before := mergeOf(rows[from])
	m.At = r.node.Clock(r.base)
	switch {
	case before.Into == m.Into:
		m.absorb(before)
		m.LastEvent = max(m.LastEvent, before.LastEvent)
		m.Earlier = before.Earlier
	case before.Into != "":
		// The id was somebody else's before. Their old rows and their erasure must still find them.
		m.Earlier = before.At
		m.At = max(m.At, before.At+1)
		earlier := before.row(earlierID(from, before.At))
		earlier.alias = from
		if err := r.write(ctx, system, node.Batch{}, upsertOf(earlier)); err != nil {
			return err
		}
	}
	return r.write(ctx, system, node.Batch{}, upsertOf(m.row(from)))
}

// RecordMissing is RecordMerge for a source that does not exist. That matters only if its first messages may still be on their way. A
// recorded merge stays as it is, since the data went there.
func (r Registry) RecordMissing(ctx context.Context, from string, m Merge) error {
	cat := r.node.Catalog()
	if !cat.HadSource(r.base.Base) {
		return nil
	}
	rows, err := r.readRows(ctx, cat.Annex(r.base.Base), []string{from})
	if err != nil || len(rows) > 0 {
		return err
	}
	deletions, err := r.node.Deletions(ctx, r.base, []string{from})
	if err != nil || deletions[from].Lasting {
		return err
	}
	if err := r.RecordMerge(ctx, from, m); err != nil {
		return err
	}
	return r.Mark(ctx, from, change.MergedAway)
}

// linkOf returns the part that gives a visitor or a lead to a contact, and leaves the rest of its alias as logins have made it.
func linkOf(id, contact string) *change.Upsert {
	var values change.Rows
	values.Begin()
	putText(&values, catalog.AnnexOwner, contact)
	putText(&values, catalog.AnnexHeir, contact)
	part := &change.Upsert{Cols: values.Columns()}
	part.IDs.AppendString(id)
	return part
}

// MoveAliases is the last step of a merge: the aliases of its source become those of its target. It does nothing unless the merge is
// recorded.
func (r Registry) MoveAliases(ctx context.Context, from string) error {
	system, err := r.systemBase(ctx)
	if err != nil {
		return err
	}
	own, err := r.readRows(ctx, system, []string{from})
	if err != nil || len(own) == 0 {
		return err
	}
	merge := mergeOf(own[from])
	aliases, err := r.rowsNaming(ctx, system, []string{from})
	if err != nil {
		return err
	}
	// A retired alias belongs to a deleted contact, who is erased by the id that it had then.
	aliases = slices.DeleteFunc(aliases, row.isRetired)
	for page := range slices.Chunk(aliases, idsPerScan) {
		// Only the changed cells of existing rows are written, because logins and erasures go on meanwhile.
		part := &change.Upsert{Existing: true}
		var values change.Rows
		for _, a := range page {
			part.IDs.AppendString(a.id)
			values.Begin()
			putMoved(&values, a, from, merge)
		}
		part.Cols = values.Columns()
		if err := r.write(ctx, system, node.Batch{}, part); err != nil {
			return err
		}
	}
	return nil
}

// putMoved writes the cells of an alias that change when a contact which it names is merged.
func putMoved(values *change.Rows, a row, from string, merge Merge) {
	into := merge.Into
	// A contact that gets its former id back is no alias of itself. But the row also leads to earlier holders of the id, if there were any.
	if a.id == into && mergeOf(a).Earlier == 0 {
		into = ""
	}
	for i, contact := range []string{a.owner, a.mergeTarget, a.former} {
		if contact == from {
			putText(values, rowAttrs[i], into)
		}
	}
	if a.isFormerID() && a.detail != "" && len(merge.Overruled) > 0 {
		earlier := mergeOf(a)
		earlier.absorb(merge)
		putText(values, catalog.AnnexDetail, earlier.row(a.id).detail)
	}
}

// subject returns the alias that a row is about.
func (a row) subject() string { return cmp.Or(a.alias, a.id) }

func (a row) isFormerID() bool { return !isReserved(a.subject()) && !IsAnonymous(a.subject()) }

func (a row) isRetired() bool { return strings.HasPrefix(a.id, retiredPrefix) }

// maxChain bounds how many merges are followed from one id.
const maxChain = 256

// Current returns for each id the contact that it stands for now. That is the id itself, unless it was merged away and no contact has it.
func (r Registry) Current(ctx context.Context, ids []string) ([]string, error) {
	system, err := r.systemBase(ctx)
	if err != nil {
		return nil, err
	}
	current := slices.Clone(ids)
	pending := contactIDs(ids)
	for hops := 0; hops < maxChain && len(pending) > 0; hops++ {
		merged, err := r.readRows(ctx, system, pending)
		if err != nil {
			return nil, err
		}
		exists, err := r.existing(ctx, slices.Collect(maps.Keys(merged)))
		if err != nil {
			return nil, err
		}
		pending = nil
		for i, id := range current {
			if a, ok := merged[id]; ok && !exists[id] {
				current[i] = mergeOf(a).Into
				pending = append(pending, current[i])
			}
		}
	}
	return current, nil
}

// contactIDs returns those of some texts whose rows in the system base are about the contact with that id.
func contactIDs(ids []string) []string {
	isOther := func(id string) bool { return id == "" || isReserved(id) }
	if !slices.ContainsFunc(ids, isOther) {
		return slices.Clip(ids)
	}
	return slices.DeleteFunc(slices.Clone(ids), isOther)
}
