package intake

import (
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
)

// checkTarget refuses rows that are sent as another kind than their target is.
func (w *Writer) checkTarget(req *Request) error {
	contacts := req.Target == bind.ContactsTable
	if req.Event && contacts || !req.Event && !req.Object && !req.Lookup && !contacts {
		return wrongTargetKind(req, "no event type")
	}
	if contacts && !req.Object && !req.Lookup {
		return nil
	}
	sch, err := w.node.Schema(req.Base)
	if err != nil {
		return err
	}
	ev, isEvent := sch.Event(req.Target)
	_, isLookup := sch.Table(req.Target, false)
	switch {
	case req.Lookup && !isLookup:
		return wrongTargetKind(req, "no look-up")
	case req.Object && (!isEvent || !ev.Object):
		return wrongTargetKind(req, "no type of objects")
	case req.Event && isEvent && ev.Object:
		return wrongTargetKind(req, "a type of objects, not an event type")
	case req.Event && !isEvent && isLookup:
		return wrongTargetKind(req, "a look-up, not an event type")
	}
	return nil
}

func wrongTargetKind(req *Request, what string) error {
	return diag.New(diag.Invalid, diag.Span{}, "%q is %s", req.Target, what).
		WithHint("contacts come to /v1/bases/%s/contacts, events to /v1/bases/%[1]s/events/TYPE, objects to /v1/bases/%[1]s/objects/TYPE, the rows of a look-up to /v1/bases/%[1]s/lookups/NAME", req.Base)
}
