package describe

import (
	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/query/ast"
)

// The columns of the answers that Columns knows.
var (
	planColumns       = []column{{"plan", textColumn}}
	reasonColumns     = []column{{"condition", textColumn}, {"value", textColumn}, {"holds", textColumn}, {"until", timeColumn}, {"then", textColumn}, {"why", textColumn}}
	timelineColumns   = []column{{"time", timeColumn}, {"what", textColumn}, {"name", textColumn}, {"value", textColumn}}
	membershipColumns = []column{{"segment", textColumn}, {"kind", textColumn}, {"since", timeColumn}}
	historyColumns    = []column{{"day", dateColumn}, {"members", intColumn}, {"entered", intColumn}, {"left", intColumn}}
	definitionColumns = []column{{"statement", textColumn}}

	batchMembershipColumns = append([]column{{"contact", textColumn}}, membershipColumns...)
)

// Columns returns the schema of a statement's answer, for the statements that cannot simply be run to learn it: they take parameters,
// run another statement, or may be long. It is nil for the others.
func Columns(stmt ast.Stmt) *arrow.Schema {
	switch stmt := stmt.(type) {
	case *ast.Explain:
		if stmt.Mode == ast.ExplainPlan || stmt.Mode == ast.ExplainAnalyze {
			return schemaOf(planColumns)
		}
	case *ast.ExplainContact:
		return schemaOf(reasonColumns)
	case *ast.ShowContact:
		return schemaOf(timelineColumns)
	case *ast.ShowSegmentsOf:
		if stmt.ID == nil {
			return schemaOf(batchMembershipColumns)
		}
		return schemaOf(membershipColumns)
	case *ast.ShowChannels:
		if stmt.Contact != nil {
			return schemaOf(reachColumns)
		}
	case *ast.ShowRefusals:
		return schemaOf(refusalColumns)
	case *ast.TestTrigger:
		return schemaOf(testColumns)
	case *ast.Show:
		if stmt.Kind == ast.ShowDefinitions {
			return schemaOf(definitionColumns)
		}
	case *ast.SendCampaign:
		if stmt.DryRun() {
			return schemaOf(campaignPreviewColumns)
		}
	case *ast.Report:
		return schemaOf(reportColumns(stmt))
	case *ast.ReportLift:
		return schemaOf(liftColumns)
	case *ast.ShowHistory:
		return schemaOf(historyColumns)
	}
	return nil
}

func schemaOf(cols []column) *arrow.Schema {
	fields := make([]arrow.Field, len(cols))
	for i, c := range cols {
		fields[i] = arrow.Field{Name: c.name, Type: c.typ, Nullable: true}
	}
	return arrow.NewSchema(fields, nil)
}
