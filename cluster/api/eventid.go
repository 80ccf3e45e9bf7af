package api

import (
	"context"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/musterdb/muster/cluster/auth"
	"github.com/musterdb/muster/query/ast"
	"github.com/musterdb/muster/query/lex"
	"github.com/musterdb/muster/query/parse"
	"github.com/musterdb/muster/query/phrase"
	"github.com/musterdb/muster/query/plan"
	"github.com/musterdb/muster/query/write"
	"github.com/musterdb/muster/storage/schema"
)

// addEventID runs ALTER EVENT … ID. Stored events that share an id show that it does not tell events apart, as the number of an
// order does not its lines, so the answer counts them.
func (x *execution) addEventID(ctx context.Context, stmt *ast.AlterEvent) error {
	sch, err := changeSchema(ctx, x, stmt, write.AlterEvent)
	if err != nil {
		return err
	}
	return x.confirm(nil, "event %s drops repeated ids from now on; repeats that are stored stay%s", stmt.Name.Name, x.sharedIDsNote(ctx, stmt, sch))
}

// sharedIDsNote returns the end of that answer. It is empty if no events share an id, or if the caller may not count them.
func (x *execution) sharedIDsNote(ctx context.Context, stmt *ast.AlterEvent, sch *schema.Schema) string {
	p := x.policy(sch)
	if !p.Roles.Has(auth.Count) {
		return ""
	}
	event := lex.Quote(stmt.Name.Name, '"')
	repeats := fmt.Sprintf("DID %s[event_id IS NOT NULL] PER event_id [count(*) > 1]", event)

	// The ID is in force already, so a count that fails does not fail the statement.
	contacts, err := x.countContacts(ctx, sch, repeats)
	if err != nil {
		return "; they could not be counted: " + err.Error()
	}
	if contacts == 0 || !p.MayKnow(int64(contacts)) {
		return ""
	}
	undo := fmt.Sprintf("if they are different events, write ALTER EVENT %s DROP ID %s", phrase.Name(stmt.Name.Name), phrase.Name(stmt.ID.Name))

	// Counting the events needs the role read, and memory for each id of those contacts. If it fails, each contact is known to have at
	// least two.
	events, err := x.sumCounts(ctx, sch, fmt.Sprintf(
		"SELECT count(*) FROM %s WHERE event_id IS NOT NULL AND contact IN (SELECT id FROM contacts WHERE %s) GROUP BY contact, event_id HAVING count(*) > 1", event, repeats))
	number := phrase.Counted(events, "event")
	if err != nil {
		number = "at least " + phrase.Counted(2*contacts, "event")
	}
	return fmt.Sprintf(": %s of %s share an id with another event of their contact; %s", number, phrase.Counted(contacts, "contact"), undo)
}

// internalQuery binds a query that the service runs on the caller's behalf, under the caller's policy.
func (x *execution) internalQuery(sch *schema.Schema, text string) (*plan.Query, error) {
	stmt, err := parse.Statement(text)
	if err != nil {
		return nil, err
	}
	opt := x.bindOptions(sch)
	opt.Params = nil
	return x.plan(stmt, sch, opt)
}

func (x *execution) countContacts(ctx context.Context, sch *schema.Schema, condition string) (uint64, error) {
	q, err := x.internalQuery(sch, "COUNT "+condition)
	if err != nil {
		return 0, err
	}
	return x.node.Count(ctx, q, sch)
}

// sumCounts adds up the rows of a query whose only column is a count.
func (x *execution) sumCounts(ctx context.Context, sch *schema.Schema, query string) (sum uint64, err error) {
	q, err := x.internalQuery(sch, query)
	if err != nil {
		return 0, err
	}
	err = x.node.Select(ctx, q, sch, func(rec arrow.Record) error {
		for _, n := range rec.Column(0).(*array.Int64).Int64Values() {
			sum += uint64(n)
		}
		return nil
	})
	return sum, err
}
