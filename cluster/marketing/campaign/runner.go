package campaign

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/musterdb/muster/cluster/catalog"
	"github.com/musterdb/muster/cluster/node"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// Runner runs one caller's statement on a campaign. The caller has the roles that the statement needs.
type Runner struct {
	Node   *node.Node
	Keeper *Keeper
	Params map[string]schema.Value
	Caller Caller
}

// Caller is the session that a statement came from. It decides on access, binds, and takes the answer.
type Caller interface {
	// Find returns the campaign of a name. If there is none, it fails only with mustExist.
	Find(name ast.Ident, mustExist bool) (Stored, error)
	// Base returns a base at the present clock.
	Base(sch *schema.Schema) Base
	Mask(sch *schema.Schema) Mask
	MaySend(sch *schema.Schema) bool
	MayReadChoices(sch *schema.Schema, channel string) bool

	// CheckSend binds the send of a plan, and refuses one that would copy PERSONAL values into its events.
	CheckSend(p *Plan) error
	// BindTriggers binds the triggers of a plan. It stores nothing.
	BindTriggers(p *Plan) ([]*catalog.TriggerChange, error)
	// OpenFeed begins the feed that a trigger reads, sets the trigger's position, and returns the schema that has the feed.
	OpenFeed(ctx context.Context, sch *schema.Schema, t *catalog.TriggerChange) (*schema.Schema, error)

	Message(text string) error
	Preview(groups []*Group, version uint64) error
	Warn(text string)
	WarnWithHint(diag.Warning)
	// WarnOfIgnoredConsent warns of the sources whose customers a channel reaches although they have not subscribed.
	WarnOfIgnoredConsent(sch *schema.Schema, channel string)
}

// Mask refuses the definitions that use something which is hidden from a caller.
type Mask interface {
	CheckCampaign(*catalog.CampaignDefinition) error
	CheckTrigger(*catalog.TriggerDefinition) error
}

// Stored is a campaign as a statement has found it.
type Stored struct {
	*catalog.Campaign      // nil if there is none
	View              Base // its base, at the statement's clock
	Triggers          []*catalog.Trigger
}

// onCampaign calls run with the campaign of a name, and again if it has lost against another change of that campaign.
func (r Runner) onCampaign(ctx context.Context, stmt ast.Stmt, name ast.Ident, mustExist bool, run func(Stored) error) error {
	if err := bind.CheckParameters(stmt, r.Params); err != nil {
		return err
	}
	for {
		c, err := r.Caller.Find(name, mustExist)
		if err != nil {
			return err
		}
		err = run(c)
		if known, ok := errors.AsType[*diag.Error](err); !ok || known.Code != diag.Conflict && known.Code != diag.Exists {
			return err
		}
		r.Node.TrySyncCatalog(ctx)
		if now, _ := r.Node.Catalog().Campaign(c.View.Schema.Base, name.Name); now == c.Campaign {
			return err
		}
	}
}

// confirm answers with a message, unless the change has failed.
func (r Runner) confirm(err error, format string, args ...any) error {
	if err != nil {
		return err
	}
	return r.Caller.Message(fmt.Sprintf(format, args...))
}

func (r Runner) unchanged(c Stored, is string) error {
	return r.confirm(nil, "nothing changed: campaign %s %s", c.Name, is)
}

func (c Stored) conflict(is, hint string) error {
	return diag.New(diag.Conflict, diag.Span{}, "the campaign %s %s", phrase.Name(c.Name), is).WithHint("%s", hint)
}

// checkVersion compares the option if_version.
func (c Stored) checkVersion(o *Options) error {
	version := o.Whole(ast.OptionIfVersion, 1, math.MaxInt64)
	switch {
	case o.Err != nil || version == 0:
		return o.Err
	case c.Campaign == nil:
		return diag.New(diag.Conflict, diag.Span{}, "the campaign of version %d was dropped", version).WithHint("leave if_version out to create it again")
	case c.Version != uint64(version):
		return c.conflict(fmt.Sprintf("has version %d, not %d: it was changed, or something that it uses", c.Version, version), "review it again")
	}
	return nil
}
