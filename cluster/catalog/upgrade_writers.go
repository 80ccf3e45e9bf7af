package catalog

import (
	"slices"

	"github.com/musterdb/muster/storage/schema"
)

// olderMailPresets are the presets of mail providers that a source from before VersionOfSafeDefaults can have.
var olderMailPresets = []string{"sendgrid", "mailgun", "postmark", "ses", "mailchimp"}

// withMigratedWriters returns the schema of a base with the schema.Writer that its triggers and sources give to each event type. From
// VersionOfSafeDefaults on, the statements that create them do that.
func (c *Catalog) withMigratedWriters(s *schema.Schema) *schema.Schema {
	if c.st.Cluster >= VersionOfSafeDefaults {
		return s
	}
	for _, t := range c.st.Triggers[s.Base] {
		s = s.WithWriter(t.Rules().Record, schema.WrittenByTrigger).WithWriter(t.Rules().RecordHoldout, schema.WrittenByTrigger)
	}
	for _, source := range c.st.Sources[s.Base] {
		if slices.Contains(olderMailPresets, source.Options["preset"]) {
			s = s.WithWriter(source.Target, schema.WrittenByProvider)
		}
	}
	return s
}

func (c *Catalog) migrateWriters() {
	for _, s := range c.st.Bases {
		if next := c.withMigratedWriters(s); next != s {
			next.Version++ // so that the live segments get it
			c.replaceSchema(next)
		}
	}
}
