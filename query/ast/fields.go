package ast

// Header is a header that a trigger adds to its requests.
type Header struct {
	Name  *Literal
	Value Expr // a text literal or a parameter
}

// Columns returns the fields of the trigger as a select list.
func (s *CreateTrigger) Columns() []Item { return columns(s.Fields, s.Items) }

// Columns returns the fields of the watch as a select list.
func (w *Watch) Columns() []Item { return columns(w.Fields, w.Items) }

func columns(names []Name, items []Item) (all []Item) {
	for i := range names {
		all = append(all, Item{X: &names[i], At: names[i].Span()})
	}
	return append(all, items...)
}

func (e *expressions) items(items []Item) {
	for _, i := range items {
		e.add(i.X)
	}
}

func (e *expressions) trigger(s *CreateTrigger) {
	if s.Event != nil {
		e.add(s.Event.After, s.Event.Where)
	}
	e.add(s.URL)
	e.items(s.Items)
	e.add(s.Secret)
	for _, h := range s.Headers {
		e.add(h.Value)
	}
	e.settings(s.Request)
	e.settings(s.Settings)
	e.add(s.IfVersion, s.ConsentScope)
	e.flowSteps(s.Steps)
}
