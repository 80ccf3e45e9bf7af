package describe

import (
	"cmp"
	"context"
	"encoding/json"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/decimal128"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/cluster/marketing/campaign/report"
	"github.com/musterdb/muster/engine/exec/answer"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
)

// The decimals of money, and of money for each mail.
const (
	moneyScale   = 2
	perMailScale = 4
)

func decimalColumn(scale uint8) arrow.DataType {
	return answer.ArrowType(plan.Type{Type: schema.Type{Kind: schema.KindDecimal, Scale: scale}})
}

var liftColumns = []column{{"lift", floatColumn}, {"p_value", floatColumn}, {"verdict", textColumn}}

func reportColumns(stmt *ast.Report) []column {
	all := slices.Concat(
		columnsOf(textColumn, "name", "kind", "part"), columnsOf(timeColumn, "began"),
		columnsOf(intColumn, "mails", "sent", "opened", "clicked", "bought", "unsubscribed"),
		[]column{{"revenue", decimalColumn(moneyScale)}, {"revenue_per_mail", decimalColumn(perMailScale)}},
		columnsOf(intColumn, "targeted", "targeted_bought", "held_out", "held_out_bought"), columnsOf(decimalColumn(moneyScale), "added_revenue"), liftColumns,
	)
	if stmt.By == ast.ByVariant {
		all = append(all, columnsOf(floatColumn, "p_opened", "p_clicked", "p_bought")...)
	}
	if wantsConditions(stmt) {
		all = append(all, columnsOf(textColumn, "sent_if", "opened_if", "clicked_if", "bought_if", "unsubscribed_if")...)
	}
	if report.HasTotal(stmt) {
		all = append(all, column{"all_revenue", decimalColumn(moneyScale)})
	}
	all = append(all, column{"bounced", intColumn}, column{"revenue_by_currency", textColumn}, column{"added_revenue_by_currency", textColumn})
	if report.HasTotal(stmt) {
		all = append(all, column{"all_revenue_by_currency", textColumn})
	}
	if stmt.By == ast.ByVariant {
		all = append(all, column{"won_on", textColumn})
	}
	return all
}

func wantsConditions(stmt *ast.Report) bool {
	return campaign.ReadOptions(stmt.Options, nil).Switch("conditions")
}

func (x *Statement) campaignBase(stmt ast.Stmt) (campaign.Base, error) {
	sch, err := x.Schema()
	if err != nil {
		return campaign.Base{}, err
	}
	b := campaign.Base{Node: x.Node, Schema: sch, Options: x.options(sch), Bind: x.Bind}
	return b, bind.CheckParameters(stmt, b.Options.Params)
}

func (x *Statement) report(ctx context.Context, stmt *ast.Report) error {
	b, err := x.campaignBase(stmt)
	if err != nil {
		return err
	}
	found, err := report.Rows(ctx, b, x.reportOperators(b), stmt, x.Warn)
	if err != nil {
		return err
	}
	rows := make([][]any, len(found))
	for i, r := range found {
		rows[i] = reportRow(stmt, r)
	}
	return x.table(reportColumns(stmt), rows...)
}

func (x *Statement) reportOperators(b campaign.Base) report.Operators {
	return report.Operators{
		Plan: func(ctx context.Context, query *ast.Select, opt bind.Options) (relational.Statement, error) {
			planned, _, err := x.Operators.Plan(ctx, query, query, b.Schema, opt)
			return planned, err
		},
		Run: func(ctx context.Context, tree *relational.Plan, emit func(arrow.Record) error) error {
			return x.Operators.Run(ctx, tree, b.Schema, nil, emit)
		},
	}
}

func reportRow(stmt *ast.Report, r *report.Row) []any {
	counted := append([]schema.Role{schema.RoleSent}, report.Reactions...)
	var perMail *big.Rat
	if r.Revenue.Total != nil && r.Mails > 0 {
		perMail = new(big.Rat).Quo(r.Revenue.Total, big.NewRat(r.Mails, 1))
	}
	c := r.Comparison
	groups := []any{c.Targeted, c.TargetedHits, c.HeldOut, c.HeldOutHits, decimalOrNil(r.AddedRevenue.Total, moneyScale)}
	if c.HeldOut == 0 {
		clear(groups)
	}
	row := slices.Concat([]any{orNil(r.Name), r.Kind, orNil(r.Part), instantOrNil(r.Began), r.Mails}, cellsOf(r.Contacts, counted...),
		[]any{decimalOrNil(r.Revenue.Total, moneyScale), decimalOrNil(perMail, perMailScale)}, groups, liftCells(c, r.Verdict))
	if stmt.By == ast.ByVariant {
		row = append(row, cellsOf(r.AgainstOthers, schema.RoleOpened, schema.RoleClicked, schema.RoleBought)...)
	}
	if wantsConditions(stmt) {
		row = append(row, cellsOf(r.Conditions, counted...)...)
	}
	if report.HasTotal(stmt) {
		row = append(row, decimalOrNil(r.AllRevenue.Total, moneyScale))
	}
	row = append(row, cellsOf(r.Contacts, report.Bounced)...)
	row = append(row, currencyCell(r.Revenue), currencyCell(r.AddedRevenue))
	if report.HasTotal(stmt) {
		row = append(row, currencyCell(r.AllRevenue))
	}
	if stmt.By == ast.ByVariant {
		won := make([]string, len(r.WonOn))
		for i, role := range r.WonOn {
			won[i] = string(role)
		}
		row = append(row, orNil(strings.Join(won, ", ")))
	}
	return row
}

// currencyCell returns the amounts as a JSON object. It is nil if the total is all there is to say.
func currencyCell(revenue report.Revenue) any {
	amounts, isNamed := map[string]json.Number{}, false
	for currency, amount := range revenue.ByCurrency {
		amounts[currency] = json.Number(amount.FloatString(moneyScale))
		isNamed = isNamed || currency != ""
	}
	if revenue.ByCurrency == nil || revenue.Total != nil && !isNamed {
		return nil
	}
	text, _ := json.Marshal(amounts) // it has only texts and numbers
	return string(text)
}

func cellsOf[T any](values map[schema.Role]T, roles ...schema.Role) []any {
	cells := make([]any, len(roles))
	for i, role := range roles {
		if value, known := values[role]; known {
			cells[i] = value
		}
	}
	return cells
}

func liftCells(c report.Comparison, verdict string) []any {
	if !c.Possible() {
		return make([]any, len(liftColumns))
	}
	return []any{fourDigits(c.Lift()), fourDigits(c.P()), verdict}
}

func fourDigits(x float64) float64 {
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(x, 'e', 3, 64), 64)
	return rounded
}

// decimalOrNil rounds a number. It is nil for nil, and for a sum of FLOATs that no DECIMAL holds.
func decimalOrNil(n *big.Rat, scale int) any {
	if n == nil {
		return nil
	}
	unscaled, err := strconv.ParseInt(strings.Replace(n.FloatString(scale), ".", "", 1), 10, 64)
	if err != nil {
		return nil
	}
	return decimal128.FromI64(unscaled)
}

func (x *Statement) reportLift(stmt *ast.ReportLift) error {
	b, err := x.campaignBase(stmt)
	o := campaign.ReadOptions(stmt.Options, b.Options.Params)
	c, running := report.ReadComparison(o), o.Switch("running")
	if err := cmp.Or(err, o.Err); err != nil {
		return err
	}
	return x.table(liftColumns, liftCells(c, c.Verdict(running)))
}

func (x *Statement) showEventRoles(stmt *ast.ShowEventRoles) error {
	b, err := x.campaignBase(stmt)
	if err != nil {
		return err
	}
	var rows [][]any
	for _, e := range b.Roles() {
		rows = append(rows, []any{e.Type.Name, orNil(string(e.Role)), e.Passive, e.String(), orNil(e.Filter), orNil(e.CampaignBy.Name), orNil(e.AmountBy.Name)})
	}
	return x.table(slices.Concat(columnsOf(textColumn, "event", "role"), columnsOf(arrow.FixedWidthTypes.Boolean, "passive"),
		columnsOf(textColumn, "selector", "filter", "campaign_by", "amount_by")), rows...)
}
