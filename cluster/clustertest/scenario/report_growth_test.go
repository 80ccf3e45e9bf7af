package scenario_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/musterdb/muster/cluster/marketing/campaign"
	"github.com/musterdb/muster/cluster/marketing/campaign/report"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/bind"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/print"
	"github.com/musterdb/muster/query/relational"
	"github.com/musterdb/muster/storage/schema"
	"github.com/musterdb/muster/storage/testseed"
)

// mailHourly stores the campaigns from first to last, of which campaign n went out n hours ago. The even ones are recorded, with a plan
// that holds a contact out, and the odd ones come from another system. Each has two mails, an open, a bounce and a purchase of n.
func mailHourly(f *clocked, first, last int) {
	insert := func(into, values, condition string) {
		mustDo(f.T, f.s, fmt.Sprintf("INSERT INTO %s SELECT %s FROM (SELECT n, concat('w', n) AS name, now() - n * 1h AS sent_at FROM generate_series(%d, %d) g (n)) AS c WHERE %s",
			into, values, first, last, condition))
	}
	for _, contact := range []string{"'a'", "'b'"} {
		insert("sent (contact, time, campaign, trigger)", contact+", sent_at, name, concat('campaign ', name)", "n % 2 = 0")
		insert("mail (contact, time, campaign, kind)", contact+", sent_at, name, 'sent'", "n % 2 = 1")
	}
	for _, contact := range []string{"'a'", "'b'", "'c'"} {
		insert("campaign_plan (contact, time, campaign, variant, held, due)", contact+", sent_at, name, 'x', "+contact+" = 'c', sent_at AS due", "n % 2 = 0")
	}
	insert("mail (contact, time, campaign, kind)", "'a', sent_at + 60s, name, 'opened'", "TRUE")
	insert("mail (contact, time, campaign, kind, permanent)", "'b', sent_at + 60s, name, 'bounced', TRUE", "TRUE")
	insert("purchase (contact, time, amount)", "'a', sent_at + 120s, n", "TRUE")
}

// statementLengths returns the length of each statement that a report plans.
func statementLengths(f *clocked, text string) (lengths []int) {
	f.Helper()
	sch, _ := f.node.Catalog().Base("shop")
	b := campaign.Base{Node: f.node, Schema: sch, Options: bind.Options{Clock: f.node.Clock(sch), Tables: f.node.Tables(sch)}}
	b.Bind = func(stmt ast.Stmt, sch *schema.Schema, opt bind.Options) (*plan.Query, error) {
		lengths = append(lengths, len(print.Stmt(stmt)))
		return bind.Query(stmt, sch, opt)
	}
	operators := report.Operators{
		Plan: func(ctx context.Context, query *ast.Select, opt bind.Options) (relational.Statement, error) {
			lengths = append(lengths, len(print.Stmt(query)))
			return relational.PlanStatement(ctx, query, query, sch, opt)
		},
		Run: func(context.Context, *relational.Plan, func(arrow.Record) error) error { return nil },
	}
	stmt, err := parse.Statement(text)
	if err == nil {
		_, err = report.Rows(f.Context(), b, operators, stmt.(*ast.Report), func(string) {})
	}
	if err != nil {
		f.Fatalf("%s: %v", text, err)
	}
	return lengths
}

func TestReportOfManyCampaignsHasTheStatementsOfAFew(t *testing.T) {
	testseed.SkipIfQuick(t)
	t.Parallel()
	const few, many = 40, 2000
	f := newClocked(t)
	for _, definition := range []string{
		"ATTRIBUTE email TEXT", "CHANNEL post ADDRESS email CONSENT (TRUE)",
		"EVENT sent (campaign TEXT, trigger TEXT) WITH (role = sent)", "EVENT purchase (amount INT) WITH (role = bought)",
		"EVENT mail (kind TEXT, campaign TEXT, permanent BOOL) WITH (role_by = kind, role = 'sent: sent; opened: opened')",
		"EVENT campaign_plan (campaign TEXT, variant TEXT, held BOOL, due TIMESTAMP)",
	} {
		mustDo(t, f.s, "CREATE "+definition)
	}
	const byLastMail = "REPORT CAMPAIGNS WITH (attribution = last_mail)"
	reports := []string{byLastMail, "REPORT CAMPAIGNS BY VARIANT WITH (within = 1h)", "REPORT CAMPAIGN w2 WITH (attribution = last_mail)"}
	mailHourly(f, 1, few)
	ofFew := map[string][]int{}
	for _, text := range reports {
		ofFew[text] = statementLengths(f, text)
	}
	mailHourly(f, few+1, many)
	for _, text := range reports {
		if ofMany := statementLengths(f, text); !slices.Equal(ofMany, ofFew[text]) {
			t.Errorf("the statements of %s have the lengths %d with %d campaigns, and %d with %d", text, ofFew[text], few, ofMany, many)
		}
	}

	rows := strings.Split(strings.TrimSpace(f.do(byLastMail)), "\n")
	if len(rows) != many+1 {
		t.Fatalf("the report has %d rows; want %d and the total", len(rows), many)
	}
	const bounced = 21
	for i, row := range rows {
		n := i + 1
		want := fmt.Sprintf("campaign 2 1 1 %d 1", n)
		if n > many {
			want = fmt.Sprintf("total %d 1 1 %d 1", 2*many, many*(many+1)/2)
		}
		cells := strings.Split(row, " | ")
		got := strings.Join([]string{cells[reportKind], cells[reportMails], cells[reportOpened], cells[reportBought], cells[reportRevenue], cells[bounced]}, " ")
		if got != want {
			t.Fatalf("%s has %q as its kind, mails, opens, buyers, revenue and bounces; want %q", cells[0], got, want)
		}
	}
}
