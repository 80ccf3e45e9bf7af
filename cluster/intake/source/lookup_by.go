package source

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/intake/finder"
	"github.com/musterdb/muster/cluster/marketing/identity"
	"github.com/musterdb/muster/engine/ingest"
	"github.com/musterdb/muster/engine/tabular"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// A mapping with "contact BY attribute = …" names contacts by a value, such as an e-mail address. They are looked up once, before the
// mapping is applied. So a row without a contact adds no columns to the schema, and a rejected row is parked under its contact, where an
// erasure finds it.

// The option unmatched, and its values.
const (
	optionUnmatched = "unmatched"
	unmatchedSkip   = "skip"
	unmatchedPark   = "park"
	unmatchedCreate = "create"
)

// unmatchedOf returns the option unmatched. Define always sets it, so a definition without it is from when the default was to skip.
func unmatchedOf(d *catalog.SourceDefinition) string {
	return cmp.Or(d.Options[optionUnmatched], unmatchedSkip)
}

// defaultUnmatched returns the option unmatched of a source with BY that does not give it. A shop creates its customers, as it does without
// BY. sch has the targets of the preset.
func (s *Spec) defaultUnmatched(sch *schema.Schema) string {
	attr, _ := sch.Attr(ast.Dotted(s.stmt.By.Parts))
	if s.provider != nil && s.provider.HasCustomers() && s.provider.options.ByEmail && write.CheckCreatesBy(attr, s.stmt.By) == nil {
		return unmatchedCreate
	}
	return unmatchedPark
}

// explicitOptions returns a copy of the options of a definition, with those that a new source would get otherwise.
func explicitOptions(d *catalog.SourceDefinition) map[string]string {
	options := map[string]string{}
	maps.Copy(options, d.Options)
	delete(options, catalog.FormerOptionCopyOptOuts) // it is stored until the upgrade is final, but no statement takes it
	if d.FindsBy != "" {
		options[optionUnmatched] = unmatchedOf(d)
	}
	return options
}

// holder is the result of looking up one value.
type holder struct {
	id      string // empty if no contact has the value; the smallest id if several do
	several bool
}

// matchRank ranks the contacts that have the same value: a user before a lead, and a lead before a visitor. Anybody with a public write key
// can give any value to a visitor, so a visitor must not make a user's value ambiguous.
func matchRank(id string) int {
	switch {
	case id == "":
		return 0
	case catalog.IsVisitor(id):
		return 1
	case identity.IsLead(id):
		return 2
	}
	return 3
}

// add considers one more contact. Only contacts of the highest rank count.
func (h *holder) add(id string) {
	switch {
	case matchRank(id) > matchRank(h.id):
		*h = holder{id: id}
	case matchRank(id) == matchRank(h.id) && id != h.id:
		*h = holder{id: min(id, h.id), several: true}
	}
}

// holdersOf looks up each value in the attribute of BY. An empty value matches no contact.
func (m *mapping) holdersOf(ctx context.Context, values []string) ([]holder, error) {
	holders := make([]holder, len(values))
	if m.src.FindsBy == "id" {
		known, err := m.node.Known(ctx, m.sch, values)
		for i := range known {
			if known[i] {
				holders[i].id = values[i]
			}
		}
		return holders, err
	}
	byKey := map[string]*holder{}
	var keys []string
	for _, value := range values {
		key := finder.Folded(value)
		if key != "" && byKey[key] == nil {
			byKey[key] = &holder{}
			keys = append(keys, key)
		}
	}
	if len(keys) == 0 {
		return holders, nil
	}
	err := finder.New(m.node).EachHolder(ctx, m.sch.Name, m.src.FindsBy, keys, func(key, id string) { byKey[key].add(id) })
	if err != nil {
		return nil, unreadable(err) // no record is to blame
	}
	for i, value := range values {
		if h := byKey[finder.Folded(value)]; h != nil {
			holders[i] = *h
		}
	}
	return holders, nil
}

// recordingFinder returns the look-up function for importing a batch. It also records each row's value and result in outcomes.
func (m *mapping) recordingFinder(outcomes []outcome, batch *tabular.Batch) ingest.Find {
	return func(ctx context.Context, values []string, _ bool) ([]ingest.Match, error) {
		holders, err := m.holdersOf(ctx, values)
		matches := make([]ingest.Match, len(holders))
		for i, h := range holders {
			o := &outcomes[batch.Row[i]-1]
			o.lookupValue = values[i]
			o.several = h.several
			matches[i].ID = h.id
		}
		return matches, err
	}
}

// resolvedFinder returns a look-up function that reuses the contacts which findContacts has stored in the rows.
func resolvedFinder(rows []row, batch *tabular.Batch) ingest.Find {
	return func(context.Context, []string, bool) ([]ingest.Match, error) {
		matches := make([]ingest.Match, batch.Rows)
		for i := range matches {
			matches[i].ID = rows[batch.Row[i]-1].contact
		}
		return matches, nil
	}
}

// contactCopy returns the COPY that computes the id of a row's contact.
func (s *Spec) contactCopy() *ast.CopyFrom {
	stmt := asText(s.contact())
	stmt.By = s.stmt.By
	return stmt
}

// findContacts sets the contact of each row under BY, and removes the rows whose value matches no contact or several. A row without a value
// stays, so that the mapping rejects it with a precise reason.
func (m *mapping) findContacts(ctx context.Context, rows []row) (kept []row, _ error) {
	if m.spec.stmt.By == nil {
		return rows, nil
	}
	outcomes, err := m.evaluate(ctx, m.spec.contactCopy(), rows)
	if err == nil {
		err = m.findByFormerAddresses(ctx, rows, outcomes)
	}
	if err != nil {
		return nil, err
	}
	var strangers []stranger
	for i, r := range rows {
		o := outcomes[i]
		r.contact, r.address = o.text, o.lookupValue
		switch {
		case o.several:
			m.reject(r, m.reasonSeveral())
		case o.text != "" || o.lookupValue == "":
			kept = append(kept, r)
		case m.isSuppressed(o.lookupValue):
			m.counts.Suppressed++
		case m.src.CreatesByAddress():
			strangers = append(strangers, stranger{at: len(kept), address: strings.TrimSpace(o.lookupValue)})
			kept = append(kept, r)
		default:
			m.counts.Unmatched++
			m.unmatched = append(m.unmatched, r)
			m.rejectUnmatched(r, o.lookupValue)
		}
	}
	return m.createContacts(ctx, kept, strangers)
}

func (m *mapping) isSuppressed(value string) bool {
	return value != "" && m.node.Catalog().Suppressions(m.sch.Base).Has(m.src.FindsBy, []byte(finder.Folded(value)))
}

func (m *mapping) reasonSeveral() string {
	return fmt.Sprintf("several contacts have the %s of the record; MERGE CONTACT joins them", phrase.Name(m.src.FindsBy))
}

// waitsFor says whether a record waits for a contact with a value that nobody has, and of which none was made.
func (m *mapping) waitsFor(value string) bool {
	return mayHaveWaiting(m.src) && finder.Folded(value) != "" && (!m.src.CreatesByAddress() || finder.IsAddress(finder.Folded(value)))
}

// rejectUnmatched parks a row with such a value, unless the source skips it.
func (m *mapping) rejectUnmatched(r row, value string) {
	switch {
	case m.waitsFor(value):
		m.rejected = append(m.rejected, rejection{row: r, awaited: value})
	case mayHaveWaiting(m.src):
		m.reject(r, m.reasonNoAddress())
	}
}

func (m *mapping) reasonNoAddress() string {
	return fmt.Sprintf("no contact has the %s of the record, and none can be made of it", phrase.Name(m.src.FindsBy))
}

// foundContacts lists the rows whose contact was looked up or redirected, each with that contact, for cutsDigest.
func (m *mapping) foundContacts() (found []string) {
	for _, p := range m.parts {
		for _, r := range p.rows {
			if r.contact != "" {
				found = append(found, fmt.Sprint(r.record, " ", r.element, " ", r.contact))
			}
		}
	}
	return found
}
