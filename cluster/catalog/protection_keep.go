package catalog

import (
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/storage/schema"
)

// OpKeepProtection applies a protection to a base that is being restored, even to a frozen one. The ids in Mask and Definition are those
// of that base. It is idempotent.
const OpKeepProtection Op = "keep_protection"

func (c *Catalog) keepProtection(index uint64, in *Command) error {
	now, p := c.baseByID(in.Base), in.Protection
	if p != nil && p.Kind == spentTokenSubject { // it belongs to no base
		c.spend(p.Name)
		return nil
	}
	if now == nil || p == nil {
		return c.noBase(in.Name)
	}
	var err error
	switch p.Kind {
	case RefusalsSubject:
		err = c.keepRefusals(index, in.stamp, now, p)
	case AttributeSubject:
		c.keepMask(now, *p.Mask)
	case EventSubject:
		c.keepRole(now, p)
	case FormerNameSubject:
		next := now.Clone()
		next.Version++
		next.NoteRename(p.Former.DataName, p.Former.Now)
		c.replaceSchema(next)
	case ChannelSubject:
		change := &SegmentChange{Version: now.Version, Segment: p.Definition, Channel: p.Channel}
		_, err = c.changeSegment(&Command{Op: OpPutSegment, Name: now.Name, Base: now.Base, Change: change})
	case TriggerSubject:
		err = c.changeTrigger(index, &Command{Op: OpPauseTrigger, Name: now.Name, Base: now.Base, Trigger: &TriggerChange{Name: p.Name}})
	case SourceSubject:
		if p.Keys != nil {
			c.keepKeys(now.Base, p)
			break
		}
		err = c.changeSource(index, &Command{Op: OpPauseSource, Base: now.Base, Source: &SourceChange{Name: p.Name}})
	case CampaignSubject:
		err = c.keepCampaignStopped(index, in.stamp, now, p)
	}
	if err == nil { // a later change must come after it, whatever the clocks say
		c.st.Protections.Sequence = max(c.st.Protections.Sequence, p.Sequence)
	}
	return err
}

func (c *Catalog) keepRefusals(index uint64, stamp int64, now *schema.Schema, p *Protection) error {
	words, err := decodeRows(p.Rows)
	if err != nil {
		return misfit(err)
	}
	next := now.Clone()
	next.Version++
	rows := maps.Collect(maps.All(c.rows[now.Base]))
	if err := mergeRefusals(next, rows, schema.NewRefusals(0, p.Name, stamp), &tables.Change{Rows: words}, index); err != nil {
		return err
	}
	c.rows[now.Base] = rows
	if p.IsNew {
		c.logProtections(stamp, now, Protection{Subject: p.Subject, Rows: p.Rows})
	}
	if len(next.Tables) > len(now.Tables) {
		c.replaceSchema(next)
	}
	return nil
}

// mergeRefusals applies rows to the table with the name of t, which it adds if there is none.
func mergeRefusals(sch *schema.Schema, rows map[schema.TableID]*tables.Table, t schema.Table, words *tables.Change, index uint64) (err error) {
	t.ID = sch.Refusals(t.Name)
	if t.ID == 0 {
		t.ID = NextTable(sch)
		if err := addTable(sch, rows, &t, index); err != nil {
			return err
		}
	}
	rows[t.ID], _, err = rows[t.ID].ApplyWords(words, index)
	if err != nil {
		return misfit(err)
	}
	return nil
}

// keepMask marks an attribute as PERSONAL, or adds it as it is given.
func (c *Catalog) keepMask(now *schema.Schema, a schema.Attribute) {
	next := now.Clone()
	next.Version++
	switch i := slices.IndexFunc(next.Attrs, func(old schema.Attribute) bool { return old.Name == a.Name }); {
	case i >= 0:
		next.Attrs[i].SetPersonal()
	case len(next.Attrs) >= schema.MaxAttributes:
		return // no write can add it either
	default:
		a.ID = max(a.ID, next.NextAttr)
		next.NextAttr = a.ID + 1
		next.Attrs = append(next.Attrs, a)
	}
	c.replaceSchema(next)
}

// RoleProperties returns the properties that the role of an event type reads, without ids.
func (p *Protection) RoleProperties() (props []schema.Property) {
	if p.Meaning.RoleBy != "" {
		props = append(props, schema.Property{Name: p.Meaning.RoleBy, Type: schema.Type{Kind: schema.KindText}})
	}
	if p.Meaning.IgnoreIf != "" {
		props = append(props, schema.Property{Name: p.Meaning.IgnoreIf, Type: schema.Type{Kind: schema.KindBool}})
	}
	return props
}

// keepRole gives an event type its role. It adds the type and the role's properties if they are missing; the proposer has checked that
// they fit.
func (c *Catalog) keepRole(now *schema.Schema, p *Protection) {
	next := now.Clone()
	next.Version++
	if _, exists := next.Event(p.Name); !exists {
		next.Events = append(next.Events, schema.EventType{ID: next.NextEvent, Name: p.Name})
		next.NextEvent++
	}
	ev, _ := next.Event(p.Name)
	for _, prop := range p.RoleProperties() {
		if _, exists := ev.Prop(prop.Name); !exists {
			prop.ID = next.NextProp
			next.NextProp++
			ev.Props = append(ev.Props, prop)
		}
	}
	ev.Meaning.Role = p.Meaning.Role
	ev.Meaning.RoleBy = p.Meaning.RoleBy
	ev.Meaning.IgnoreIf = p.Meaning.IgnoreIf
	c.replaceSchema(next)
}

func (c *Catalog) keepCampaignStopped(index uint64, stamp int64, sch *schema.Schema, p *Protection) error {
	i := c.campaignAt(sch.Base, p.Name)
	if i < 0 {
		return ErrCampaignChanged
	}
	next := *c.st.Campaigns[sch.Base][i]
	hasTriggers := slices.ContainsFunc(c.st.Triggers[sch.Base], func(t *Trigger) bool { return t.sends(p.Name) })
	switch {
	case p.Ended != CampaignCancelled:
	case next.State == CampaignDone && !hasTriggers && c.st.Cluster >= versionOfLateCancels:
		next.CancelledWhenDone = true
	default:
		next.State = CampaignCancelled
		next.EndedAt = stamp
	}
	change := &CampaignChange{Name: p.Name, Expected: next.Revision, Next: &next, Control: OpPauseTrigger}
	return c.changeCampaign(index, &Command{Base: sch.Base, Campaign: change})
}
