package api

import (
	"slices"
	"strings"

	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/calendar"
	"github.com/musterdb/muster/query/diag"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/storage/schema"
)

// refuseTimesOfTwoZones refuses a time in a definition that is another instant on the connection than in the base. A person may mean the
// former. A scheduler, whose driver sends the zone of its machine, means the latter.
func (x *execution) refuseTimesOfTwoZones() error {
	if x.req.Zone == nil {
		return nil
	}
	times := x.timesOfTheBase()
	// Only in the dialect postgresql does a saved condition keep the connection's zone.
	if x.req.Dialect != ast.PostgreSQL && ast.TraitsOf(x.tree.stmt).Kind != ast.StmtWrite {
		times = append(times, datedTexts(ast.MeantAsInQueries(x.tree.stmt))...)
	}
	for _, at := range times {
		sch, err := x.schema()
		if err != nil {
			return err
		}
		inBase, isConstant := x.instantIn(nil, at, sch)
		onConnection, _ := x.instantIn(x.req.Zone, at, sch)
		if isConstant && inBase != onConnection {
			return diag.New(diag.Invalid, at.Span(), "this time has no offset, and the connection's time zone is not the base's: write %s for the base's, or %s for the connection's",
				phrase.Text(calendar.FormatTimestamp(inBase)), phrase.Text(calendar.FormatTimestamp(onConnection)))
		}
	}
	return nil
}

// timesOfTheBase returns the expressions of the statement that may be times, and would be read in the base's zone.
func (x *execution) timesOfTheBase() []ast.Expr {
	switch s := x.tree.stmt.(type) {
	case *ast.CreateCampaign:
		return x.sendTime("", s.Options)
	case *ast.AlterCampaign:
		return x.sendTime(s.Name.Name, s.Set)
	case *ast.ControlTrigger:
		if s.SkipBefore != nil {
			return []ast.Expr{s.SkipBefore}
		}
	case *ast.CreateSource:
		return datedTexts(mappingOf(s))
	}
	return nil
}

// sendTime returns the option at of a campaign, unless the option zone makes it a reading of each contact's clock.
func (x *execution) sendTime(campaign string, options []ast.CampaignOption) []ast.Expr {
	find := func(option string) int {
		return slices.IndexFunc(options, func(o ast.CampaignOption) bool { return o.Name.Name == option && o.X != nil })
	}
	if find("at") < 0 || find("zone") >= 0 {
		return nil
	}
	if sch, err := x.schema(); err == nil {
		if stored, _ := x.node.Catalog().Campaign(sch.Base, campaign); stored != nil && stored.Options["zone"] != "" {
			return nil
		}
	}
	return []ast.Expr{options[find("at")].X}
}

// datedTexts returns the texts in some expressions that begin like a date, except those that are cast to a DATE or a TEXT.
func datedTexts(roots []ast.Expr) (texts []ast.Expr) {
	for _, root := range roots {
		ast.Walk(root, func(x ast.Expr) bool {
			switch x := x.(type) {
			case *ast.TryCast:
				return x.Type.Name != "DATE" && x.Type.Name != "TEXT"
			case *ast.Literal:
				if x.Kind == ast.LitText && strings.IndexByte(x.Text, '-') == len("2026") {
					texts = append(texts, x)
				}
			}
			return true
		})
	}
	return texts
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
