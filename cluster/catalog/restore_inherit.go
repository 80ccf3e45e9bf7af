package catalog

import (
	"cmp"
	"maps"
	"slices"

	"github.com/musterdb/muster/cluster/catalog/tables"
	"github.com/musterdb/muster/storage/schema"
)

// inherit gives a restored base what going back to a backup must not undo in the base that it replaces: unsubscribes, the quota,
// access, and the rotation of credentials. It changes nothing if it fails.
func (c *Catalog) inherit(index uint64, old, sch *schema.Schema) error {
	if err := c.inheritRefusals(index, old, sch); err != nil {
		return err
	}
	sch.Version = max(sch.Version, old.Version+1) // clients know schemas by name and version
	if c.st.Cluster >= versionOfProtections {
		sch.NextAttr = max(sch.NextAttr, old.NextAttr) // masks know attributes by their ids
	}
	for _, name := range old.PersonalNames {
		sch.ReleaseName(schema.Attribute{Name: name, Personal: true})
	}
	sch.Options.Quota = old.Options.Quota
	c.st.Principals.MoveGrants(index, old.Base, sch.Base)
	c.inheritSourceCredentials(old.Base, sch.Base)
	c.inheritReceiverCredentials(old.Base, sch.Base)
	return nil
}

// inheritRefusals covers those that came while the restore ran, so that a stream of them cannot keep it from ending.
func (c *Catalog) inheritRefusals(index uint64, old, sch *schema.Schema) (err error) {
	rows := maps.Collect(maps.All(c.rows[sch.Base]))
	facts := c.rows[old.Base][old.Refusals(tables.FactsTable)]
	for _, t := range old.Tables {
		if !t.Refusals {
			continue
		}
		words := &tables.Change{}
		switch {
		case t.Name == tables.FactsTable:
			words.Rows, _, err = tables.WithoutData(facts.Words().Rows)
		case facts == nil || !facts.IsComplete(): // otherwise it is a cache
			words = c.rows[old.Base][t.ID].Words()
		}
		if err := cmp.Or(err, mergeRefusals(sch, rows, t, words, index)); err != nil {
			return err
		}
	}
	c.rows[sch.Base] = rows
	return nil
}

func (c *Catalog) inheritSourceCredentials(old, base schema.BaseID) {
	for i, s := range c.st.Sources[base] {
		newer := &Source{} // one that was dropped comes back without a key, which may have leaked
		if k := slices.IndexFunc(c.st.Sources[old], func(o *Source) bool { return o.Name == s.Name && o.Kind == s.Kind }); k >= 0 {
			newer = c.st.Sources[old][k]
		}
		next := s.withKeysOf(newer)
		if newer.URL == s.URL && len(newer.Secrets) > 0 && len(s.Secrets) > 0 {
			next.Secrets = newer.Secrets
		}
		c.st.Sources[base][i] = next
	}
}

// inheritReceiverCredentials keeps those of each channel and trigger that still has the same URL.
func (c *Catalog) inheritReceiverCredentials(old, base schema.BaseID) {
	for name, ch := range c.st.Channels[base] {
		if newer := c.st.Channels[old][name]; newer != nil && newer.URL == ch.URL {
			next := *ch
			next.setReceiver(&newer.TriggerDefinition)
			c.st.Channels[base][name] = &next
		}
	}
	for i, t := range c.st.Triggers[base] {
		next := *t
		if k := c.triggerAt(old, t.Name); k >= 0 && c.st.Triggers[old][k].URL == t.URL {
			next.setReceiver(&c.st.Triggers[old][k].TriggerDefinition)
			next.OldSecrets = c.st.Triggers[old][k].OldSecrets
		}
		if t.SharesReceiver {
			next.setReceiver(&c.st.Channels[base][t.Guards.Channel].TriggerDefinition)
		}
		next.Revision++
		c.st.Triggers[base][i] = &next
	}
}
