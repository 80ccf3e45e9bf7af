package backups

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/cluster/auth/serveradmin"
	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// replayRevocations is for the restore of a data folder. An online restore leaves tokens and users alone.
func (rs *Restorer) replayRevocations(ctx context.Context, later []catalog.Protection) error {
	changes := rs.cat.Revocations(later)
	for _, warning := range describeRevocations(rs.cat, changes) {
		rs.cfg.Logger.Warn(warning)
	}
	if err := rs.replaySpentTokens(ctx, later); err != nil {
		return fmt.Errorf("record the administrators' tokens that were dropped after the backup: %w", err)
	}
	for _, change := range changes {
		if err := rs.host.ProposeCatalog(ctx, &catalog.Command{Op: catalog.OpChangePrincipal, Principal: &change}); err != nil {
			return fmt.Errorf("revoke the access that %s lost after the backup: %w", phrase.Name(change.Name), err)
		}
	}
	return nil
}

func (rs *Restorer) replaySpentTokens(ctx context.Context, later []catalog.Protection) error {
	for _, spent := range rs.cat.SpentLater(later) {
		cmd := &catalog.Command{Op: catalog.OpKeepProtection, Protection: &spent}
		if err := rs.host.ProposeCatalog(ctx, cmd); err != nil {
			return err
		}
	}
	return nil
}

func describeRevocations(cat *catalog.Catalog, changes []auth.Change) (warnings []string) {
	var dropped, narrowed []string
	for _, change := range changes {
		if change.Put == nil {
			dropped = append(dropped, phrase.Name(change.Name))
		} else {
			narrowed = append(narrowed, phrase.Name(change.Name))
		}
	}
	if len(dropped) > 0 {
		warnings = append(warnings, "the tokens and users that were dropped after the backup stay dropped ("+firstNames(dropped)+"); create their successors again")
	}
	if len(narrowed) > 0 {
		warnings = append(warnings, "revoked roles, lowered limits and new passwords stay as they were set after the backup ("+firstNames(narrowed)+")")
	}
	if losesLastAdmin(cat, changes) {
		warnings = append(warnings, "no administrator is left, and --admin-token-file does not bring a dropped one back; "+
			"start the server once with --recover-admin, and create one")
	}
	return warnings
}

// losesLastAdmin says whether some changes take the role away from all who administer the server.
func losesLastAdmin(cat *catalog.Catalog, changes []auth.Change) bool {
	admins := slices.DeleteFunc(cat.Principals(), func(p *auth.Principal) bool { return !serveradmin.HasRole(p) })
	remains := func(p *auth.Principal) bool {
		return !slices.ContainsFunc(changes, func(ch auth.Change) bool { return ch.Name == p.Name && !serveradmin.HasRole(ch.Put) })
	}
	return len(admins) > 0 && !slices.ContainsFunc(admins, remains)
}

func firstNames(names []string) string {
	const mostNamed = 100
	if len(names) > mostNamed {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:mostNamed], ", "), len(names)-mostNamed)
	}
	return strings.Join(names, ", ")
}

// keepKeys keeps the rotation of a source's key or secret.
func (pr *protector) keepKeys(ctx context.Context, _ *schema.Schema, p catalog.Protection) error {
	if !pr.lacksKeys(p) {
		return nil
	}
	pr.note("the source %s keeps the key or secret that it got after the backup", phrase.Name(p.Name))
	return pr.propose(ctx, p)
}

func (pr *protector) lacksKeys(p catalog.Protection) bool {
	s := pr.cat.SourceByID(pr.base, p.ID)
	return s != nil && s.Subject() == p.Subject && s.WithKeys(p.Keys) != s
}
