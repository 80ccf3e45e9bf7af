package api

import (
	"slices"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// refuseSendTimeOfTwoZones refuses a campaign's `at` that is another instant on the connection than in the base. A person may mean the
// former. A scheduler, whose driver sends the zone of its machine, means the latter.
func (x *execution) refuseSendTimeOfTwoZones() error {
	var name ast.Ident
	var options []ast.CampaignOption
	switch s := x.tree.stmt.(type) {
	case *ast.CreateCampaign:
		options = s.Options
	case *ast.AlterCampaign:
		name, options = s.Name, s.Set
	}
	find := func(option string) int {
		return slices.IndexFunc(options, func(o ast.CampaignOption) bool { return o.Name.Name == option && o.X != nil })
	}
	// With the option zone, at is a reading of each contact's clock.
	if x.req.Zone == nil || find("at") < 0 || find("zone") >= 0 {
		return nil
	}
	sch, err := x.schema()
	if err != nil {
		return err
	}
	if stored, _ := x.node.Catalog().Campaign(sch.Base, name.Name); stored != nil && stored.Options["zone"] != "" {
		return nil
	}
	at := options[find("at")].X
	inBase, isConstant := x.instantIn(nil, at, sch)
	onConnection, _ := x.instantIn(x.req.Zone, at, sch)
	if !isConstant || inBase == onConnection {
		return nil
	}
	return diag.New(diag.Invalid, at.Span(), "this time has no offset, and the connection's time zone is not the base's: write %s for the base's, or %s for the connection's",
		phrase.Text(calendar.FormatTimestamp(inBase)), phrase.Text(calendar.FormatTimestamp(onConnection)))
}

// instantIn returns the value of a constant in a zone, which is nil for the base's. ok is false for any other expression.
func (x *execution) instantIn(zone *calendar.Zone, constant ast.Expr, sch *schema.Schema) (ms int64, ok bool) {
	opt := x.bindOptions(sch)
	opt.Zone = zone
	opt.Differs = nil
	constants, err := bind.Constants(sch, opt)
	if err == nil {
		ms, err = constants.Instant(constant, "at")
	}
	return ms, err == nil
}
