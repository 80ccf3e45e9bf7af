package backups

import (
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/upgrade"
)

// storedProtection is the JSON of a protection in a ledger, which has entries of several releases side by side.
type storedProtection struct {
	catalog.Protection
	// NewTexts says that the texts have today's meaning. It is set only where that matters.
	NewTexts bool `json:"new_texts,omitempty"`
}

func storedProtectionOf(p catalog.Protection) storedProtection {
	return storedProtection{p, upgrade.HasNew(p.RewriteTexts)}
}

func (s storedProtection) upgraded() catalog.Protection {
	if !s.NewTexts {
		s.RewriteTexts(upgrade.Form.Text)
	}
	return s.Protection
}
