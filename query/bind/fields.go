package bind

import (
	"maps"
	"slices"
	"sync"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// Fields are expressions that are computed for single contacts, for triggers, watches, campaigns and merges. They are bound as a
// select list over contacts. A trigger or a watch whose fields are all plain attributes reads them without a plan.

const (
	// MaxFields bounds such a list.
	MaxFields = 100
	// FieldErrors is the JSON key that lists the fields that could not be computed.
	FieldErrors = "@errors"
)

// FieldNames returns the names of fields, by the rules for the columns of a SELECT.
func FieldNames(items []ast.Item) []string {
	all := make([]string, len(items))
	for i, item := range items {
		if !item.Star {
			all[i] = itemName(item)
		}
	}
	return all
}

// Fields binds stored fields; the caller sets the plan's condition to a batch of contacts. It is more lenient than
// NewFields, because fields must keep working as time passes and segments are replaced.
func Fields(items []ast.Item, sch *schema.Schema, opt Options) (*plan.Query, error) {
	opt.PastRetention = true
	opt.sendsFields = true
	return bindQuery(selectOf(items), sch, opt)
}

func selectOf(items []ast.Item) *ast.Select {
	return &ast.Select{Items: items, From: ast.Ident{Name: ContactsTable}}
}

// NewFields binds the fields of a statement, and rejects those that are not a value of one contact.
func NewFields(items []ast.Item, sch *schema.Schema, opt Options) (*plan.Query, error) {
	if len(items) > MaxFields {
		return nil, diag.New(diag.Limit, items[MaxFields].At, "there are at most %d fields", MaxFields).WithHint("ask for the others by the contact's id")
	}
	for _, item := range items {
		if err := checkField(item, sch, opt); err != nil {
			return nil, err
		}
	}
	opt.sendsFields = true
	return bindQuery(selectOf(items), sch, opt)
}

func checkFieldName(item ast.Item) error {
	if item.Star || itemName(item) == FieldErrors {
		return diag.New(diag.Invalid, item.At, "a field is one value with a name other than %s", FieldErrors).WithHint("write fields = (email, country AS land)")
	}
	return nil
}

// dependsOnOthers reports whether a relative depends on other contacts.
func dependsOnOthers(r plan.Relative) bool {
	_, own := r.(*plan.History)
	return !own
}

func checkField(item ast.Item, sch *schema.Schema, opt Options) error {
	if err := checkFieldName(item); err != nil {
		return err
	}
	q, err := bindQuery(selectOf([]ast.Item{item}), sch, opt)
	if err != nil {
		return err
	}
	switch what := phrase.Expr(item.X); {
	case q.Count || q.Grouped:
		return diag.New(diag.Invalid, item.At, "%s is an aggregate over contacts, and a field is a value of one contact", what).
			WithHint("write an attribute alone, or an aggregate of the contact's events, such as count(purchase) or sum(purchase.amount WITHIN 30d)")
	case slices.ContainsFunc(q.Relatives, dependsOnOthers):
		return diag.New(diag.Invalid, item.At, "%s compares with other contacts, so the whole base would be read for each transition", what).
			WithHint("store it with UPDATE contacts SET name = … WHERE TRUE, and send that attribute")
	}
	return nil
}

// StoredFields binds fields that will be stored. It returns their canonical text, with parameters inlined, and their
// dependencies.
func StoredFields(items []ast.Item, sch *schema.Schema, opt Options) (string, *names.Needs, error) {
	if _, err := NewFields(items, sch, opt); err != nil {
		return "", nil, err
	}
	items = slices.Clone(items)
	for i := range items {
		inlined, err := Inline(&ast.IsNull{X: items[i].X}, sch, opt) // Inline takes conditions
		if err != nil {
			return "", nil, err
		}
		written := items[i]
		items[i].X = inlined.(*ast.IsNull).X
		_, isName := ast.Bare(written.X).(*ast.Name)
		if isName && itemName(items[i]) != itemName(written) { // a waterfall's name became a call
			items[i].Alias = &ast.Ident{Name: itemName(written)}
		}
	}
	text := print.Items(items)
	if len(text) > schema.MaxSegmentText {
		return "", nil, diag.New(diag.Limit, items[0].At, "the fields are at most %d bytes long, not %d", schema.MaxSegmentText, len(text)).
			WithHint("keep many values in a list or a look-up")
	}
	needs := &names.Needs{}
	b, err := newBinder(sch, opt, names.Scope{Needs: needs})
	if err == nil {
		err = b.items(b.newQuery(), items)
	}
	needs.Sort()
	return text, needs, err
}

// ParseFields reads fields without their parentheses, as StoredFields writes them.
func ParseFields(text string) ([]ast.Item, error) {
	stmt, err := parse.Repeated("WATCH SEGMENT s WITH (fields = (" + text + "\n))")
	if err != nil {
		return nil, err
	}
	return stmt.(*ast.Watch).Columns(), nil
}

// TriggerFields is an optional interface of Tables that come from a server's catalog.
type TriggerFields interface {
	// TriggerFields returns the texts of StoredFields by the names of the base's triggers.
	TriggerFields() map[string]string
}

// EventTriggers is an optional interface of Tables, for triggers on events.
type EventTriggers interface {
	// EventTriggers returns them by their names. Each has an entry in TriggerFields.
	EventTriggers() map[string]*EventTrigger
}

// BrokenTrigger returns the name of a trigger whose expressions bind under one schema and not under the next, or "". It gives no reason,
// which might quote what its caller may not see. next is called only if there are such expressions.
func BrokenTrigger(now *schema.Schema, next func() *schema.Schema, opt Options) string {
	of, ok := opt.Tables.(TriggerFields)
	if !ok {
		return ""
	}
	texts := of.TriggerFields()
	var onEvents map[string]*EventTrigger
	if of, ok := opt.Tables.(EventTriggers); ok {
		onEvents = of.EventTriggers()
	}
	opt = Options{Clock: opt.Clock, Tables: opt.Tables}
	binds := func(name string, sch *schema.Schema) bool {
		if on := onEvents[name]; on != nil {
			return on.Check(texts[name], sch, opt) == nil
		}
		items, err := ParseFields(texts[name])
		if err == nil {
			_, err = Fields(items, sch, opt)
		}
		return err == nil
	}
	next = sync.OnceValue(next)
	for _, name := range slices.Sorted(maps.Keys(texts)) {
		if !binds(name, next()) && binds(name, now) {
			return name
		}
	}
	return ""
}
