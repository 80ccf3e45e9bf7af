package bind

import (
	"cmp"
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/names"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/storage/schema"
)

// The delay, condition and fields of an event trigger are bound as expressions of SELECT … FROM the event type. CREATE
// TRIGGER accepts an unqualified attribute, but stores it as contact.name, so that a property added later cannot shadow it.

// EventTrigger holds the clauses of an event trigger from ON EVENT up to its receiver, as canonical texts. The catalog
// stores it.
type EventTrigger struct {
	Event string `json:"event"`
	As    string `json:"as,omitempty"`
	After string `json:"after,omitempty"`
	Where string `json:"where,omitempty"`
}

// String returns the clauses in the syntax of CREATE TRIGGER.
func (t *EventTrigger) String() string {
	text := "ON EVENT " + print.Expr(nameOf(t.Event))
	if t.As != "" {
		text += " AS " + print.Expr(nameOf(t.As))
	}
	if t.After != "" {
		text += " AFTER " + t.After
	}
	if t.Where != "" {
		text += " WHERE " + t.Where
	}
	return text
}

// Tree parses the clauses.
func (t *EventTrigger) Tree() (*ast.TriggerEvent, error) {
	stmt, err := parse.Repeated("CREATE TRIGGER t " + t.String() + "\nPOST ''")
	if err != nil {
		return nil, err
	}
	return stmt.(*ast.CreateTrigger).Event, nil
}

func nameOf(parts ...string) *ast.Name {
	name := &ast.Name{}
	for _, part := range parts {
		name.Parts = append(name.Parts, ast.Ident{Name: part})
	}
	return name
}

// selectOver returns a statement over the events of a trigger.
func selectOver(on *ast.TriggerEvent, items ...ast.Item) *ast.Select {
	return &ast.Select{Items: items, From: on.Name, As: on.As}
}

// FixedDelay returns the trigger's delay in ms, or false if it must be computed for each event.
func (t *EventTrigger) FixedDelay() (ms int64, fixed bool) {
	if t.After == "" {
		return 0, true
	}
	d, err := calendar.ParseDuration(t.After)
	return d.MS, err == nil && d.Months == 0
}

// Due binds a select list of one TIMESTAMP: when an event is due. The trigger must have an AFTER.
func (t *EventTrigger) Due(sch *schema.Schema, opt Options) (*plan.Query, error) {
	on, err := t.Tree()
	if err != nil {
		return nil, err
	}
	opt.PastRetention = true
	return bindDue(on, sch, opt)
}

func bindDue(on *ast.TriggerEvent, sch *schema.Schema, opt Options) (*plan.Query, error) {
	opt.Stores = true
	q, err := bindQuery(selectOver(on, ast.Item{X: on.After, At: on.After.Span()}), sch, opt)
	if err == nil {
		switch x := &q.Items[0].X; (*x).Type().Kind {
		case schema.KindTimestamp:
			return q, nil
		case schema.KindDate:
			*x = &plan.Cast{X: *x, T: plan.Of(schema.KindTimestamp)}
			return q, nil
		case schema.KindDuration:
		default:
			return nil, diag.New(diag.Type, on.After.Span(), "AFTER takes a duration or an instant, and %s is %s", phrase.Expr(on.After), phrase.Type((*x).Type())).
				WithHint("write AFTER 2d, AFTER hours * 1h, or AFTER date_trunc('day', time) + 1d + hour * 1h")
		}
	}
	// A duration is added to the event's time. Months bind only in such a sum, so this is tried after an error too.
	q, sumErr := bindQuery(selectOver(on, delayedTime(on)), sch, opt)
	if sumErr != nil {
		return nil, cmp.Or(err, sumErr)
	}
	return q, nil
}

// delayedTime returns the event's time plus a trigger's AFTER.
func delayedTime(on *ast.TriggerEvent) ast.Item {
	return ast.Item{X: &ast.Binary{Op: ast.OpAdd, X: nameOf("time"), Y: on.After}, At: on.After.Span()}
}

// Condition binds a select list of one BOOL: whether the trigger sends an event.
func (t *EventTrigger) Condition(sch *schema.Schema, opt Options) (*plan.Query, error) {
	on, err := t.Tree()
	if err != nil {
		return nil, err
	}
	s := selectOver(on, ast.Item{X: &ast.Literal{Kind: ast.LitBool, Text: "TRUE"}})
	s.Where = on.Where
	opt.PastRetention = true
	q, err := bindQuery(s, sch, opt)
	if err == nil && q.Where != nil {
		q.Items[0].X = q.Where
		q.Where = nil
	}
	return q, err
}

// Fields binds the fields of the trigger, given the text that StoredEventTrigger has returned. Without any, they are the properties
// that the event's type has now.
func (t *EventTrigger) Fields(text string, sch *schema.Schema, opt Options) (*plan.Query, error) {
	on, err := t.Tree()
	if err != nil {
		return nil, err
	}
	on.Where = nil
	return bindEventFields(on, text, sch, opt)
}

// FieldsAndCondition binds the select list of Fields, and after it that of Condition.
func (t *EventTrigger) FieldsAndCondition(text string, sch *schema.Schema, opt Options) (*plan.Query, error) {
	on, err := t.Tree()
	if err != nil {
		return nil, err
	}
	q, err := bindEventFields(on, text, sch, opt)
	if err != nil {
		return nil, err
	}
	if q.Where == nil {
		q.Where = plan.IntConst(schema.KindBool, 1)
	}
	q.Items = append(q.Items, plan.Item{X: q.Where})
	q.Visible = len(q.Items)
	q.Where = nil
	return q, nil
}

// bindEventFields binds a statement that has the fields and the WHERE of a trigger.
func bindEventFields(on *ast.TriggerEvent, text string, sch *schema.Schema, opt Options) (*plan.Query, error) {
	opt.PastRetention = true
	opt.sendsFields = true
	s := selectOver(on, ast.Item{Star: true})
	s.Where = on.Where
	if text != "" {
		items, err := ParseFields(text)
		if err != nil {
			return nil, err
		}
		s.Items = items
		return bindQuery(s, sch, opt)
	}
	q, err := bindQuery(s, sch, opt)
	if err == nil {
		ev, _ := sch.EventByID(q.From)
		q.Items = q.Items[len(q.Items)-len(ev.Props):]
		q.Visible = len(q.Items)
	}
	return q, err
}

// Check returns an error if the trigger's expressions or the fields do not bind under sch.
func (t *EventTrigger) Check(fields string, sch *schema.Schema, opt Options) error {
	_, condErr := t.Condition(sch, opt)
	_, fieldsErr := t.Fields(fields, sch, opt)
	if err := cmp.Or(condErr, fieldsErr); err != nil || t.After == "" {
		return err
	}
	_, err := t.Due(sch, opt)
	return err
}

// StoredEventTrigger is a trigger on events as it is stored.
type StoredEventTrigger struct {
	EventTrigger
	Needs *names.Needs // the dependencies of its delay and condition, and its event type

	Fields      string // canonical; empty if it has none
	FieldsNeeds *names.Needs
}

// StoreEventTrigger checks the expressions of CREATE TRIGGER … ON EVENT, and returns them with values instead of parameters.
func StoreEventTrigger(on *ast.TriggerEvent, fields []ast.Item, sch *schema.Schema, opt Options) (*StoredEventTrigger, error) {
	out := &StoredEventTrigger{EventTrigger: EventTrigger{Event: on.Name.Name}, Needs: &names.Needs{}, FieldsNeeds: &names.Needs{}}
	types, err := names.Scope{Schema: sch, Needs: out.Needs}.Select(&ast.Selector{Events: []ast.Ident{on.Name}, At: on.Name.At})
	if err != nil {
		return nil, err
	}
	if on.As != nil {
		out.As = on.As.Name
		if err := checkAlias(on.As, nil); err != nil {
			return nil, err
		}
	}

	// Each expression is checked by binding it in a SELECT over the event type, and is stored as text.
	s := normaliser{on: on, sch: sch, opt: opt}
	if on.After != nil {
		out.After, err = s.delay(out.Needs)
		if err != nil {
			return nil, err
		}
	}
	if on.Where != nil {
		cond, err := s.stored(on.Where, out.Needs, func(x ast.Expr) *ast.Select {
			stmt := selectOver(on, ast.Item{X: nameOf("time")})
			stmt.Where = x
			return stmt
		})
		if err != nil {
			return nil, err
		}
		out.Where = print.Expr(cond)
	}
	out.Fields, err = s.fields(fields, out.FieldsNeeds)
	if err != nil {
		return nil, err
	}
	out.Needs.Sort()
	out.FieldsNeeds.Sort()

	// The limits apply to the stored form, in which parameters have become values.
	size := len(out.After) + len(out.Where) + len(out.Fields)
	if size > schema.MaxSegmentText {
		return nil, diag.New(diag.Limit, on.Name.At, "the expressions of a trigger are at most %d bytes long, not %d", schema.MaxSegmentText, size).
			WithHint("keep many values in a list or a look-up")
	}
	delay, fixed := out.FixedDelay()
	if fixed && types[0].Keep > 0 && delay >= types[0].Keep.Milliseconds() {
		return nil, diag.New(diag.Invalid, on.After.Span(), "the events %s are kept for %s, so none would be left when it is due",
			phrase.Name(out.Event), calendar.FormatDuration(types[0].Keep.Milliseconds())).WithHint("write a shorter delay")
	}
	return out, nil
}

func (s normaliser) delay(needs *names.Needs) (string, error) {
	on := *s.on
	// A duration parameter arrives as text, and in this position the parser cannot tell that it is one.
	if p, ok := ast.Bare(on.After).(*ast.Param); ok && s.opt.Params[p.Name].Kind == schema.KindText {
		on.After = &ast.Literal{Kind: ast.LitParam, Text: "$" + p.Name, At: p.At}
	}
	var err error
	on.After, err = Durations(on.After, s.opt.Params)
	if err != nil {
		return "", err
	}
	trial := s.opt
	trial.orContact = true
	if _, err := bindDue(&on, s.sch, trial); err != nil {
		return "", err
	}
	if literal, ok := on.After.(*ast.Literal); ok {
		return print.Expr(literal), nil
	}
	after, err := s.stored(on.After, needs, s.asItem)
	if err != nil {
		return "", err
	}
	return print.Expr(after), nil
}

func (s normaliser) asItem(x ast.Expr) *ast.Select {
	return selectOver(s.on, ast.Item{X: x, At: x.Span()})
}

// fields returns the canonical text of the fields. A field that is a qualified name is named without its qualifier.
func (s normaliser) fields(items []ast.Item, needs *names.Needs) (string, error) {
	if len(items) == 0 {
		return "", nil
	}
	if len(items) > MaxFields {
		return "", diag.New(diag.Limit, items[MaxFields].At, "there are at most %d fields", MaxFields).WithHint("ask for the others by the contact's id")
	}
	items = slices.Clone(items)
	for i := range items {
		item := &items[i]
		if err := checkFieldName(*item); err != nil {
			return "", err
		}
		name := eventFieldName(s.on, *item)
		x, err := s.stored(item.X, needs, s.asItem)
		if err != nil {
			return "", err
		}
		_, wasName := ast.Bare(item.X).(*ast.Name)
		item.X = x
		if wasName && itemName(*item) != name {
			item.Alias = &ast.Ident{Name: name}
		}
	}
	_, err := bindQuery(selectOver(s.on, items...), s.sch, s.opt) // rejects duplicate names
	return print.Items(items), err
}

// EventFieldNames is FieldNames for a trigger on events, or for one on a segment if on is nil.
func EventFieldNames(on *ast.TriggerEvent, items []ast.Item) []string {
	all := FieldNames(items)
	for i, item := range items {
		if on != nil && !item.Star {
			all[i] = eventFieldName(on, item)
		}
	}
	return all
}

func eventFieldName(on *ast.TriggerEvent, item ast.Item) string {
	n, isName := ast.Bare(item.X).(*ast.Name)
	if !isName || item.Alias != nil || len(n.Parts) == 1 {
		return itemName(item)
	}
	row := on.Name.Name
	if on.As != nil {
		row = on.As.Name
	}
	if first := n.Parts[0].Name; first == row || first == names.Contact {
		return ast.Dotted(n.Parts[1:])
	}
	return itemName(item)
}

// stored returns the stored form of x, and records its dependencies in needs. in builds the statement to bind it in.
func (s normaliser) stored(x ast.Expr, needs *names.Needs, in func(ast.Expr) *ast.Select) (ast.Expr, error) {
	x, err := Durations(x, s.opt.Params)
	if err != nil {
		return nil, err
	}
	if err := refuseSubselects(x); err != nil {
		return nil, err
	}
	opt := s.opt
	opt.orContact = true
	q, err := bindQuery(in(x), s.sch, opt)
	if err != nil {
		return nil, err
	}
	if err := checkOfOneEvent(q, x); err != nil {
		return nil, err
	}
	x, err = s.bindable(x)
	if err != nil {
		return nil, err
	}
	x, err = s.storedForm(x)
	if err != nil {
		return nil, err
	}

	// Bind the final form once more, to collect its dependencies.
	flat, err := Flatten(in(x), s.sch, ast.Muster)
	if err != nil {
		return nil, err
	}
	b, err := newBinder(s.sch, s.opt, names.Scope{Needs: needs})
	if err != nil {
		return nil, err
	}
	return x, b.selectQuery(b.newQuery(), flat.(*ast.Select))
}

// bindable returns x itself, unless it has names that only Flatten resolves, such as public.purchase.amount.
func (s normaliser) bindable(x ast.Expr) (ast.Expr, error) {
	if _, err := s.bind(x); err == nil {
		return x, nil
	}
	flat, err := Flatten(s.asItem(x), s.sch, ast.Muster)
	if err != nil {
		return nil, err
	}
	return flat.(*ast.Select).Items[0].X, nil
}

func refuseSubselects(x ast.Expr) (err error) {
	ast.Walk(x, func(x ast.Expr) bool {
		if err == nil && ast.QueryOf(x) != nil {
			err = diag.New(diag.Invalid, x.Span(), "a trigger on events takes no subselect").
				WithHint("ask for the contact's events with DID, or put the subselect into a segment and write IN SEGMENT")
		}
		return err == nil
	})
	return err
}

// checkOfOneEvent rejects an expression that needs more than an event and its contact.
func checkOfOneEvent(q *plan.Query, x ast.Expr) error {
	switch {
	case q.Grouped:
		return diag.New(diag.Invalid, x.Span(), "%s is an aggregate over all events, and a trigger computes with one", phrase.Expr(x)).
			WithHint("write a property alone, or an aggregate of the contact's events, such as count(purchase WITHIN 30d)")
	case slices.ContainsFunc(q.Relatives, dependsOnOthers):
		return diag.New(diag.Invalid, x.Span(), "%s compares with other contacts, so the whole base would be read for each event", phrase.Expr(x)).
			WithHint("store it with UPDATE contacts SET name = … WHERE TRUE, and use that attribute")
	}
	return nil
}

// nameOfEventOrContact binds a name in a statement over events, and falls back to the contact if the event lacks it.
func (b *binder) nameOfEventOrContact(x *ast.Name) (plan.Expr, error) {
	e, err := b.nameOfRow(x)
	if err == nil {
		return e, nil
	}
	full := &ast.Name{Parts: append([]ast.Ident{{Name: names.Contact, At: x.Parts[0].At}}, x.Parts...)}
	e, notOfContact := b.nameOfRow(full)
	if notOfContact != nil {
		return nil, err
	}
	b.rewrites.noteName(x, full)
	return e, nil
}
