package backups

import (
	"context"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// keepRole gives an event type its latest role, if that makes refusals of its events. It adds a type that the backup lacks, or the next
// event would add it without the role.
func (pr *protector) keepRole(ctx context.Context, sch *schema.Schema, p catalog.Protection) error {
	ev, exists := sch.Event(p.Name)
	if p.Dropped || p.TypeIsGone && !exists || exists && hasRole(ev, p.Meaning) {
		return nil
	}
	if why := whyRoleMisfits(sch, p); why != "" {
		pr.note("the event type %s cannot get the role that it had after the backup (%s): %s; "+
			"correct that, and declare the role again before more of its events arrive", phrase.Name(p.Name), p.Meaning.Role, why)
		return nil
	}
	if err := pr.propose(ctx, p); err != nil {
		return err
	}
	pr.note("the event type %s keeps the role that it got after the backup (%s)", phrase.Name(p.Name), p.Meaning.Role)
	if !exists {
		pr.note("the event type %s is newer than the backup, and has only the properties that its role reads; ALTER EVENT declares the rest", phrase.Name(p.Name))
	}
	return nil
}

func hasRole(ev *schema.EventType, m schema.Meaning) bool {
	return ev.Meaning.Role == m.Role && ev.Meaning.RoleBy == m.RoleBy && ev.Meaning.IgnoreIf == m.IgnoreIf
}

// whyRoleMisfits returns "" if a base has the type and the properties of a role, or can get them.
func whyRoleMisfits(sch *schema.Schema, p catalog.Protection) string {
	if ev, exists := sch.Event(p.Name); exists && ev.Object {
		return "the backup has objects under that name"
	}
	if _, err := write.AddEvent(sch, p.Name, p.RoleProperties()); err != nil {
		return err.Error()
	}
	return ""
}
